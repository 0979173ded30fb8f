# tests/service/openapi_test.py compares this file with the router, and with a daemon's answers.
openapi: 3.1.0
info:
  title: The HTTP API of Syncline
  version: '1'
  license: {name: Apache-2.0, identifier: Apache-2.0}
  description: |
    `syncline serve` offers this API. The page `docs/http.md` of the manual has examples.

    - **Parameters** stand in the query. An unknown or repeated parameter gets 400.
    - **A flag** such as `dry_run` has no value. Leave it out to turn it off, because
      `dry_run=false` doesn't do that.
    - **Answers** may get further members in later releases, so ignore those that you don't know.
    - **Each `GET`** also answers `HEAD`.
    - **Keys and names** in JSON get a second `$` if they begin with one. If they aren't UTF-8,
      they are `$base64:` and their bytes.

    A daemon without tokens lets callers on loopback read and write. If its links are encrypted,
    they must be root, its user or members of its group, and use no proxy. `x-needs` says what a
    request needs:

    | `x-needs` | the caller needs |
    |---|---|
    | `nothing` | no token |
    | `name` | any access; the answer leaves out what the caller may not read |
    | `read`, `write` | this right in the keyspace |
    | `operating` | the local socket, or a token with `carry` in `syncline.members` |
    | `local_socket` | the Unix socket `socket` in the daemon's data folder |
servers:
  - url: '{daemon}'
    variables:
      daemon: {default: 'http://127.0.0.1:7947'}
security:
  - token: []
  - {}
tags:
  - {name: Documents, description: JSON that several people edit at once.}
  - {name: Data, description: 'Keys of all types, atomic updates, and events.'}
  - {name: Queries, description: Read-only SQL.}
  - {name: Files, description: Photos and other large content.}
  - {name: Coordination, description: 'Leases, and the rights of bounded counters.'}
  - {name: Access, description: 'Roles, invitations and write rules.'}
  - {name: Sync, description: 'Devices, and whether their changes have arrived.'}
  - {name: Edits, description: Tentative writes that a database accepts or rejects.}
  - {name: Monitoring, description: The state of the daemon and its peers.}
  - {name: Operating, description: Requests that change the cluster or look after the store.}
  - {name: Deleting, description: Requests that delete whole keyspaces or the work of a device.}

paths:
  /v1/documents:
    get:
      operationId: getDocuments
      tags: [Documents]
      x-needs: read
      summary: Read a document, or a page of documents
      description: >-
        With `key`, returns the document's JSON. Without it, returns a page of the documents under
        `prefix`, and leaves out other types.
      parameters:
        - $ref: '#/components/parameters/keyspace'
        - $ref: '#/components/parameters/optionalKey'
        - $ref: '#/components/parameters/pointer'
        - name: conflicts
          in: query
          allowEmptyValue: true
          description: >-
            Returns the writes that don't show because of a concurrent one, instead of the JSON, also
            for an erased document. Without `key`, returns all keys under `prefix` that have some.
          schema: {$ref: '#/components/schemas/Flag'}
        - name: spans
          in: query
          allowEmptyValue: true
          description: Returns the formats of the text at `pointer`, instead of the JSON.
          schema: {$ref: '#/components/schemas/Flag'}
        - $ref: '#/components/parameters/keyPrefix'
        - $ref: '#/components/parameters/after'
        - $ref: '#/components/parameters/keyLimit'
        - $ref: '#/components/parameters/fresh'
        - $ref: '#/components/parameters/ifMatch'
        - $ref: '#/components/parameters/ifNoneMatch'
      responses:
        '200':
          description: The JSON, a page, the conflicts or the formats.
          headers:
            ETag: {$ref: '#/components/headers/ETag'}
          content:
            application/json:
              schema:
                anyOf:
                  - {$ref: '#/components/schemas/DocumentPage'}
                  - {$ref: '#/components/schemas/Conflicts'}
                  - {$ref: '#/components/schemas/KeysWithConflicts'}
                  - {$ref: '#/components/schemas/Spans'}
                  - {$ref: '#/components/schemas/Json'}
        '304': {$ref: '#/components/responses/NotModified'}
        '404': {$ref: '#/components/responses/NotFound'}
        '412': {$ref: '#/components/responses/Changed'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}
    put:
      operationId: putDocument
      tags: [Documents]
      x-needs: write
      summary: Write a document, or a place in it
      description: >-
        Writes only the difference. A number for a counter is an assignment. The first write creates
        the keyspace. A key of another type gets `wrong_type`: erase it,
        or name the type in a `PUT` to `/v1/data`.
      parameters:
        - $ref: '#/components/parameters/keyspace'
        - $ref: '#/components/parameters/key'
        - $ref: '#/components/parameters/pointer'
        - name: base
          in: query
          allowEmptyValue: true
          description: >-
            Says that the body is `{"base":OLD,"value":NEW}`. The daemon then writes only what
            differs between these two, and keeps the edits of others.
          schema: {$ref: '#/components/schemas/Flag'}
        - $ref: '#/components/parameters/identifiedBy'
        - $ref: '#/components/parameters/whole'
        - $ref: '#/components/parameters/documentTtl'
        - $ref: '#/components/parameters/once'
        - $ref: '#/components/parameters/confirm'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/idempotencyKey'
        - $ref: '#/components/parameters/ifMatch'
        - $ref: '#/components/parameters/ifNoneMatch'
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Json'}
            example: {status: open, lines: [{id: 1, item: tea}]}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        '412': {$ref: '#/components/responses/Changed'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}
    patch:
      operationId: patchDocument
      tags: [Documents]
      x-needs: write
      summary: Apply a JSON Merge Patch or a JSON Patch
      description: >-
        Applies the whole patch as one change. A failed `test` gets 412. A merge patch gets 400 if
        the document is absent. To create it and keep unseen members, `PUT` it with the base `{}`.
      parameters:
        - $ref: '#/components/parameters/keyspace'
        - $ref: '#/components/parameters/key'
        - $ref: '#/components/parameters/pointer'
        - name: existing
          in: query
          allowEmptyValue: true
          description: Lets a merge patch also fail if `pointer` names an absent member.
          schema: {$ref: '#/components/schemas/Flag'}
        - $ref: '#/components/parameters/identifiedBy'
        - $ref: '#/components/parameters/whole'
        - $ref: '#/components/parameters/documentTtl'
        - $ref: '#/components/parameters/once'
        - $ref: '#/components/parameters/confirm'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/idempotencyKey'
        - $ref: '#/components/parameters/ifMatch'
        - $ref: '#/components/parameters/ifNoneMatch'
      requestBody:
        required: true
        content:
          application/merge-patch+json:
            schema: {$ref: '#/components/schemas/Json'}
            example: {status: paid}
          application/json-patch+json:
            schema: {$ref: '#/components/schemas/JsonPatch'}
            example: [{op: add, path: /lines/-, value: {id: 2, item: jam}}]
          application/json:
            schema:
              type: object
              additionalProperties: true
              description: An object counts as a merge patch.
      responses:
        '200': {$ref: '#/components/responses/Written'}
        '412': {$ref: '#/components/responses/Changed'}
        '415':
          description: The `Content-Type` names neither kind of patch.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Error'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}
    delete:
      operationId: deleteDocument
      tags: [Documents]
      x-needs: write
      summary: Remove a document, or a place in it
      description: The removal wins against concurrent edits inside it.
      parameters:
        - $ref: '#/components/parameters/keyspace'
        - $ref: '#/components/parameters/key'
        - $ref: '#/components/parameters/pointer'
        - $ref: '#/components/parameters/once'
        - $ref: '#/components/parameters/confirm'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/idempotencyKey'
        - $ref: '#/components/parameters/ifMatch'
        - $ref: '#/components/parameters/ifNoneMatch'
      responses:
        '200': {$ref: '#/components/responses/Written'}
        '404': {$ref: '#/components/responses/NotFound'}
        '412': {$ref: '#/components/responses/Changed'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/data:
    get:
      operationId: getData
      tags: [Data]
      x-needs: read
      summary: Read a key of any type, or a page of keys
      parameters:
        - $ref: '#/components/parameters/keyspace'
        - $ref: '#/components/parameters/optionalKey'
        - $ref: '#/components/parameters/keyPrefix'
        - $ref: '#/components/parameters/after'
        - $ref: '#/components/parameters/keyLimit'
        - name: types
          in: query
          allowEmptyValue: true
          description: Also names the types inside maps.
          schema: {$ref: '#/components/schemas/Flag'}
        - name: writes
          in: query
          allowEmptyValue: true
          description: Adds who wrote the key's present values, and which of them are concurrent.
          schema: {$ref: '#/components/schemas/Flag'}
        - name: spans
          in: query
          allowEmptyValue: true
          description: >-
            Adds the formats of a text. The value is empty, or a path such as `[0,"title"]`.
          schema: {type: string}
        - name: items
          in: query
          allowEmptyValue: true
          description: Adds the elements of a list with their ids. The value is empty, or a path.
          schema: {type: string}
        - name: formats
          in: query
          allowEmptyValue: true
          description: Adds the `formats` and `places` of an export.
          schema: {$ref: '#/components/schemas/Flag'}
        - name: force
          in: query
          allowEmptyValue: true
          description: Reads what a new hub has before its first sync, instead of answering 503.
          schema: {$ref: '#/components/schemas/Flag'}
        - $ref: '#/components/parameters/fresh'
        - $ref: '#/components/parameters/ifMatch'
        - $ref: '#/components/parameters/ifNoneMatch'
      responses:
        '200':
          description: The key, or a page if the request names none.
          headers:
            ETag: {$ref: '#/components/headers/ETag'}
          content:
            application/json:
              schema:
                oneOf:
                  - {$ref: '#/components/schemas/Entry'}
                  - {$ref: '#/components/schemas/EntryPage'}
        '304': {$ref: '#/components/responses/NotModified'}
        '404': {$ref: '#/components/responses/NotFound'}
        '412': {$ref: '#/components/responses/Changed'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}
    put:
      operationId: putData
      tags: [Data]
      x-needs: write
      summary: Make a key read as given
      description: >-
        Writes only the difference. The first write creates the keyspace. Without `type`, an array or
        object under a new key becomes a document, and an existing key keeps its type.
      parameters:
        - $ref: '#/components/parameters/keyspace'
        - $ref: '#/components/parameters/key'
        - $ref: '#/components/parameters/once'
        - $ref: '#/components/parameters/confirm'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/idempotencyKey'
        - $ref: '#/components/parameters/ifMatch'
        - $ref: '#/components/parameters/ifNoneMatch'
      requestBody: {$ref: '#/components/requestBodies/Entry'}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        '412': {$ref: '#/components/responses/Changed'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}
    patch:
      operationId: patchData
      tags: [Data]
      x-needs: write
      summary: Write some elements or fields of a key
      description: >-
        Keeps the elements and fields that the body doesn't name. An array for a new key or a document
        needs `type`.
      parameters:
        - $ref: '#/components/parameters/keyspace'
        - $ref: '#/components/parameters/key'
        - $ref: '#/components/parameters/once'
        - $ref: '#/components/parameters/confirm'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/idempotencyKey'
        - $ref: '#/components/parameters/ifMatch'
        - $ref: '#/components/parameters/ifNoneMatch'
      requestBody: {$ref: '#/components/requestBodies/Entry'}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        '412': {$ref: '#/components/responses/Changed'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}
    delete:
      operationId: deleteData
      tags: [Data]
      x-needs: write
      summary: Remove what this daemon has seen of a key
      parameters:
        - $ref: '#/components/parameters/keyspace'
        - $ref: '#/components/parameters/key'
        - $ref: '#/components/parameters/once'
        - $ref: '#/components/parameters/confirm'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/idempotencyKey'
        - $ref: '#/components/parameters/ifMatch'
        - $ref: '#/components/parameters/ifNoneMatch'
      responses:
        '200': {$ref: '#/components/responses/Written'}
        '404': {$ref: '#/components/responses/NotFound'}
        '412': {$ref: '#/components/responses/Changed'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/update:
    post:
      operationId: update
      tags: [Data]
      x-needs: write
      summary: Change several keys at once
      description: >-
        Applies all operations as one atomic change, or none. An update refuses `If-Match` and
        `If-None-Match`, so give it an `expect` for each key.
      parameters:
        - $ref: '#/components/parameters/keyspace'
        - $ref: '#/components/parameters/once'
        - $ref: '#/components/parameters/confirm'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/idempotencyKey'
        - name: Prefer
          in: header
          description: With `exact-integers`, a small change of an integer beyond 2^53 is an edit.
          schema: {type: string}
        - name: seed
          in: query
          allowEmptyValue: true
          description: Writes defaults that exist once, however many daemons write them.
          schema: {$ref: '#/components/schemas/Flag'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: array, items: {$ref: '#/components/schemas/Operation'}}
            example:
              - {expect: cart/42, tag: null}
              - {set: cart/42, insert: apples}
              - {counter: stock, add: -2}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        '409':
          description: >-
            A bounded counter lacks rights (`no_rights`), or the keyspace is a mirror (`bridge`).
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Error'}
        '412': {$ref: '#/components/responses/Changed'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/events:
    get:
      operationId: followEvents
      tags: [Data]
      x-needs: read
      summary: Follow the changes of a keyspace
      parameters:
        - $ref: '#/components/parameters/keyspace'
        - $ref: '#/components/parameters/keyPrefix'
        - name: from
          in: query
          description: >-
            Resumes after the event with this `id`. The value `now` skips the first snapshot.
          schema: {type: string}
        - name: edits
          in: query
          allowEmptyValue: true
          description: >-
            Leaves out the value of a key if it follows from its entry in `edited`. With `all`, sets and maps
            have such entries, too.
          schema: {type: string, enum: ['', all]}
        - name: Last-Event-ID
          in: header
          description: Resumes like `from`, and wins against it.
          schema: {type: string}
      responses:
        '200':
          description: >-
            Server-sent events. A `snapshot` replaces all that you have. A `change` replaces the
            keys in its member `keys`, where `null` is a removed key. An event with `"more":true`
            continues in the next one. A `heartbeat` comes after 5 s of silence.
          content:
            text/event-stream:
              schema: {type: string}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/changes:
    post:
      operationId: readChanges
      tags: [Data]
      x-needs: read
      summary: Read the keys that have changed since the first page of an export
      parameters:
        - $ref: '#/components/parameters/keyspace'
        - $ref: '#/components/parameters/keyPrefix'
        - name: force
          in: query
          allowEmptyValue: true
          description: Reads what a new hub has before its first sync, instead of answering 503.
          schema: {$ref: '#/components/schemas/Flag'}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [since]
              additionalProperties: false
              properties:
                since: {type: string, description: The `state` of that page.}
      responses:
        '200':
          description: Each key at one moment, as in an export, or `null` if it was erased.
          content:
            application/json:
              schema:
                type: object
                required: [keys]
                properties:
                  keys: {type: object, additionalProperties: {type: [object, 'null']}}
        '404': {$ref: '#/components/responses/NotFound'}
        '412': {$ref: '#/components/responses/Changed'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/query:
    post:
      operationId: query
      tags: [Queries]
      x-needs: name
      summary: Run one statement of SQL
      description: >-
        Needs `tables` or `keyspace`, and `read` in the keyspaces that it covers. Takes at most one
        of `live`, `explain` and `lines`. Users with a JWT may only run named queries, unless the
        daemon has `--sql-for-users`.
      parameters:
        - name: tables
          in: query
          description: Names a declaration of tables, or else a keyspace.
          schema: {type: string}
        - name: keyspace
          in: query
          description: >-
            Queries the table `keys` of this keyspace. With `tables`, it limits the query to this
            keyspace and sets `:keyspace`.
          schema: {type: string}
        - name: live
          in: query
          allowEmptyValue: true
          description: Streams the result and its changes.
          schema: {$ref: '#/components/schemas/Flag'}
        - name: explain
          in: query
          allowEmptyValue: true
          description: Returns SQLite's plan, and runs nothing.
          schema: {$ref: '#/components/schemas/Flag'}
        - name: lines
          in: query
          allowEmptyValue: true
          description: Returns any number of rows, as JSON Lines.
          schema: {$ref: '#/components/schemas/Flag'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Query'}
            example: {sql: 'SELECT key FROM keys WHERE type = ?', parameters: [text]}
      responses:
        '200':
          description: >-
            The rows, or the plan. With `lines`, the first line has the names of the columns, and
            each further line has a row. With `live`, server-sent events follow: a `snapshot` with
            all rows, and each `change` with `removed`, `added` and `changed`.
          content:
            application/json:
              schema:
                oneOf:
                  - {$ref: '#/components/schemas/Rows'}
                  - {type: object, required: [plan], properties: {plan: {type: string}}}
            application/x-ndjson:
              schema: {type: string}
            text/event-stream:
              schema: {type: string}
        '404': {$ref: '#/components/responses/NotFound'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '422':
          description: The query ran too long (`timeout`).
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Error'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/tables:
    get:
      operationId: listTables
      tags: [Queries]
      x-needs: name
      summary: List the declared tables and named queries
      responses:
        '200':
          description: The declarations on which the caller may run SQL, by name.
          content:
            application/json:
              schema:
                type: object
                required: [declarations]
                properties:
                  declarations:
                    type: object
                    additionalProperties: {$ref: '#/components/schemas/Declaration'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/files:
    post:
      operationId: attachFile
      tags: [Files]
      x-needs: write
      summary: Attach a file
      description: >-
        The body may exceed 16 MiB, and come in chunks. Write the reference into a value, or the
        file is deleted after 30 days.
      parameters:
        - $ref: '#/components/parameters/keyspace'
        - name: type
          in: query
          description: Gives the media type, instead of `Content-Type`.
          schema: {type: string}
      requestBody:
        description: The bytes of the file. A form is refused.
        content:
          '*/*': {}
      responses:
        '200': {$ref: '#/components/responses/Attached'}
        '413': {$ref: '#/components/responses/TooLarge'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}
    get:
      operationId: getFiles
      tags: [Files]
      x-needs: read
      summary: Read a file, its state, or a page of states
      description: >-
        Only some types of images, video, audio and plain text are served as such. All else has the
        type `application/octet-stream`.
      parameters:
        - $ref: '#/components/parameters/keyspace'
        - name: file
          in: query
          description: Gives the reference. Without it, the answer is a page of states.
          schema: {type: string}
        - name: timeout
          in: query
          description: >-
            Waits so long for bytes that aren't here. Otherwise the daemon begins to fetch them, and
            answers 503 meanwhile.
          schema: {$ref: '#/components/schemas/Duration'}
        - name: status
          in: query
          allowEmptyValue: true
          description: Returns the state of the file, instead of its bytes.
          schema: {$ref: '#/components/schemas/Flag'}
        - name: fetch
          in: query
          allowEmptyValue: true
          description: >-
            Like `status`, but also begins the download, or tries a refused transfer again.
          schema: {$ref: '#/components/schemas/Flag'}
        - $ref: '#/components/parameters/after'
        - $ref: '#/components/parameters/rowLimit'
        - $ref: '#/components/parameters/ifMatch'
        - $ref: '#/components/parameters/ifNoneMatch'
        - name: Range
          in: header
          description: Asks for one range of bytes. Several ranges get the whole file.
          schema: {type: string}
        - name: If-Range
          in: header
          description: Applies `Range` only if the file has this `ETag`.
          schema: {type: string}
      responses:
        '200':
          description: The bytes with their hash as `ETag`, the state, or a page of states.
          content:
            '*/*': {}
            application/json:
              schema:
                oneOf:
                  - {$ref: '#/components/schemas/FileState'}
                  - {$ref: '#/components/schemas/FilePage'}
        '206':
          description: The bytes of the range.
          content:
            '*/*': {}
        '304': {$ref: '#/components/responses/NotModified'}
        '404': {$ref: '#/components/responses/NotFound'}
        '412': {$ref: '#/components/responses/Changed'}
        '416':
          description: The range lies outside the file.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Error'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/files/copy:
    post:
      operationId: copyFile
      tags: [Files]
      x-needs: write
      summary: Copy a file from another keyspace
      parameters:
        - $ref: '#/components/parameters/keyspace'
        - $ref: '#/components/parameters/file'
        - name: from
          in: query
          required: true
          description: >-
            Names the keyspace that has the file on this daemon. The caller needs `read` there.
          schema: {type: string}
      responses:
        '200': {$ref: '#/components/responses/Attached'}
        '404': {$ref: '#/components/responses/NotFound'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/files/pin:
    parameters:
      - $ref: '#/components/parameters/keyspace'
      - $ref: '#/components/parameters/file'
    post:
      operationId: pinFile
      tags: [Files]
      x-needs: operating
      summary: Keep a file on this device
      responses:
        '200': {$ref: '#/components/responses/FileState'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}
    delete:
      operationId: unpinFile
      tags: [Files]
      x-needs: operating
      summary: Remove the pin of a file
      responses:
        '200': {$ref: '#/components/responses/FileState'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/files/evict:
    post:
      operationId: evictFile
      tags: [Files]
      x-needs: operating
      summary: Remove this device's copy of a file
      parameters:
        - $ref: '#/components/parameters/keyspace'
        - $ref: '#/components/parameters/file'
      responses:
        '200': {$ref: '#/components/responses/FileState'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/files/pause-deletion:
    post:
      operationId: pauseFileDeletion
      tags: [Files]
      x-needs: local_socket
      summary: Delete no files during a backup
      responses:
        '200':
          description: >-
            The daemon sends `{}` and a line feed, and keeps the answer open. The pause lasts until
            the caller closes the connection.
          content:
            application/json:
              schema: {type: object}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/hold:
    post:
      operationId: holdKey
      tags: [Coordination]
      x-needs: write
      summary: Take a key of an agreed keyspace, or renew its lease
      description: >-
        Only one caller in the cluster holds a key. `timeout` says how long to wait for it.
      parameters:
        - $ref: '#/components/parameters/keyspace'
        - name: key
          in: query
          description: Names the key to take. A renewal doesn't need it.
          schema: {type: string}
        - name: value
          in: query
          description: Sets what others read at the key. The default is the caller's name.
          schema: {type: string}
        - name: ttl
          in: query
          description: Says how long the lease lasts without a renewal. The default is `10s`.
          schema: {$ref: '#/components/schemas/Duration'}
        - $ref: '#/components/parameters/timeout'
        - name: lease
          in: query
          description: Renews this lease.
          schema: {type: string}
      responses:
        '200':
          description: The caller holds the key.
          content:
            application/json:
              schema:
                type: object
                required: [lease, fence, valid_ms]
                properties:
                  lease: {type: string}
                  fence: {type: integer, description: Grows with each new holder.}
                  valid_ms:
                    type: integer
                    description: >-
                      Counts from when you sent the request. Renew before then, or stop working.
        '404': {$ref: '#/components/responses/NotFound'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}
    delete:
      operationId: releaseKey
      tags: [Coordination]
      x-needs: write
      summary: Release a lease
      parameters:
        - $ref: '#/components/parameters/keyspace'
        - name: key
          in: query
          description: Has no effect, because the lease names its key.
          schema: {type: string}
        - name: lease
          in: query
          required: true
          description: Names the lease.
          schema: {type: string}
      responses:
        '200': {$ref: '#/components/responses/Done'}
        '404': {$ref: '#/components/responses/NotFound'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/actor:
    post:
      operationId: reserveActor
      tags: [Coordination]
      x-needs: write
      summary: Get the id to which other replicas can give rights
      parameters:
        - $ref: '#/components/parameters/keyspace'
      responses:
        '200':
          description: The id for the operation `give`.
          content:
            application/json:
              schema: {type: object, required: [actor], properties: {actor: {type: string}}}
        '404': {$ref: '#/components/responses/NotFound'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/rights:
    parameters:
      - $ref: '#/components/parameters/keyspace'
      - $ref: '#/components/parameters/key'
      - $ref: '#/components/parameters/counterPath'
    get:
      operationId: getRights
      tags: [Coordination]
      x-needs: read
      summary: Read who holds the rights of a bounded counter
      responses:
        '200': {$ref: '#/components/responses/Rights'}
        '404': {$ref: '#/components/responses/NotFound'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}
    post:
      operationId: requestRights
      tags: [Coordination]
      x-needs: write
      summary: Ask the connected peers for rights
      description: Asks once, and waits until the daemon can spend `amount`.
      parameters:
        - name: amount
          in: query
          required: true
          description: Says how much the daemon shall be able to spend.
          schema: {type: integer, minimum: 0}
        - $ref: '#/components/parameters/timeout'
      responses:
        '200': {$ref: '#/components/responses/Rights'}
        '404': {$ref: '#/components/responses/NotFound'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/take-over:
    post:
      operationId: takeOverRights
      tags: [Coordination]
      x-needs: operating
      summary: Take over the rights of a lost store
      description: >-
        The counter can overspend if that store has spent rights that this daemon doesn't know of.
      parameters:
        - $ref: '#/components/parameters/keyspace'
        - $ref: '#/components/parameters/key'
        - $ref: '#/components/parameters/counterPath'
        - name: lost
          in: query
          required: true
          description: Gives the id of the lost holder, as `holdings` shows it.
          schema: {type: string}
      responses:
        '200': {$ref: '#/components/responses/Rights'}
        '404': {$ref: '#/components/responses/NotFound'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/grants:
    get:
      operationId: getGrants
      tags: [Access]
      x-needs: name
      summary: List the roles of a user, or the users of a keyspace
      description: >-
        All requests about grants need a daemon with roles, and the token of a user or an operator.
        Without a parameter, this one lists the caller's own roles.
      parameters:
        - name: keyspace
          in: query
          description: Lists the users of this keyspace.
          schema: {type: string}
        - name: user
          in: query
          description: Lists the roles of this user.
          schema: {type: string}
      responses:
        '200':
          description: The roles or the users.
          content:
            application/json:
              schema:
                oneOf:
                  - type: object
                    required: [grants]
                    properties:
                      grants: {type: array, items: {$ref: '#/components/schemas/Grant'}}
                  - $ref: '#/components/schemas/Grantees'
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}
    put:
      operationId: setGrant
      tags: [Access]
      x-needs: name
      summary: Give a user a role
      parameters:
        - $ref: '#/components/parameters/keyspace'
        - $ref: '#/components/parameters/user'
        - $ref: '#/components/parameters/role'
        - $ref: '#/components/parameters/timeout'
      responses:
        '200': {$ref: '#/components/responses/RoleChanged'}
        '409': {$ref: '#/components/responses/GrantConflict'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}
    delete:
      operationId: removeGrant
      tags: [Access]
      x-needs: name
      summary: Take a user's role away
      parameters:
        - $ref: '#/components/parameters/keyspace'
        - $ref: '#/components/parameters/user'
        - $ref: '#/components/parameters/timeout'
      responses:
        '200': {$ref: '#/components/responses/RoleChanged'}
        '409': {$ref: '#/components/responses/GrantConflict'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/grants/invite:
    post:
      operationId: invite
      tags: [Access]
      x-needs: name
      summary: Make an invitation
      parameters:
        - $ref: '#/components/parameters/keyspace'
        - $ref: '#/components/parameters/role'
        - name: ttl
          in: query
          description: Says how long the code is valid. The default is `7d`.
          schema: {$ref: '#/components/schemas/Duration'}
        - $ref: '#/components/parameters/timeout'
      responses:
        '200':
          description: The invitation.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Invitation'}
        '409': {$ref: '#/components/responses/GrantConflict'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/grants/accept:
    post:
      operationId: acceptInvitation
      tags: [Access]
      x-needs: name
      summary: Accept an invitation
      parameters:
        - name: code
          in: query
          description: Gives the code. Prefer the body, because proxies log the query.
          schema: {type: string}
        - $ref: '#/components/parameters/timeout'
      requestBody:
        content:
          application/json:
            schema: {type: object, required: [code], properties: {code: {type: string}}}
      responses:
        '200':
          description: The caller's role in the keyspace.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Grant'}
        '409': {$ref: '#/components/responses/GrantConflict'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/grants/invitations:
    get:
      operationId: listInvitations
      tags: [Access]
      x-needs: name
      summary: List the open invitations
      parameters:
        - $ref: '#/components/parameters/keyspace'
      responses:
        '200':
          description: The invitations, sorted by their end. An operator's have no maker.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/OpenInvitations'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}
    delete:
      operationId: revokeInvitation
      tags: [Access]
      x-needs: name
      summary: Revoke an invitation
      parameters:
        - $ref: '#/components/parameters/keyspace'
        - name: id
          in: query
          required: true
          description: Gives the invitation's id or its code.
          schema: {type: string}
        - $ref: '#/components/parameters/timeout'
      responses:
        '200':
          description: The invitation has ended.
          content:
            application/json:
              schema: {type: object, required: [revoked], properties: {revoked: {type: boolean}}}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/grants/keyspace:
    delete:
      operationId: deleteGrantedKeyspace
      tags: [Access]
      x-needs: name
      summary: Delete a keyspace for all its users
      parameters:
        - $ref: '#/components/parameters/keyspace'
        - $ref: '#/components/parameters/timeout'
      responses:
        '200':
          description: The name of the keyspace.
          content:
            application/json:
              schema: {type: object, required: [deleted], properties: {deleted: {type: string}}}
        '409': {$ref: '#/components/responses/GrantConflict'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/grants/user:
    delete:
      operationId: deleteUser
      tags: [Access]
      x-needs: name
      summary: Delete a user
      parameters:
        - $ref: '#/components/parameters/user'
        - $ref: '#/components/parameters/dryRun'
        - $ref: '#/components/parameters/really'
        - $ref: '#/components/parameters/timeout'
      responses:
        '200':
          description: >-
            What happens to the user's keyspaces. If some of `left` have the user's id but no roles, the
            further member `without_roles` lists them.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/UserDeletion'}
        '409': {$ref: '#/components/responses/GrantConflict'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/may-write:
    get:
      operationId: mayWrite
      tags: [Access]
      x-needs: name
      summary: Ask whether the caller may change a key
      parameters:
        - $ref: '#/components/parameters/keyspace'
        - $ref: '#/components/parameters/key'
      responses:
        '200':
          description: What the policy and the write rules allow.
          content:
            application/json:
              schema:
                type: object
                required: [may_write, may_remove]
                properties:
                  may_write: {type: boolean}
                  may_remove: {type: boolean}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/rules/check:
    post:
      operationId: checkRules
      tags: [Access]
      x-needs: operating
      summary: Find the stored keys that don't fit a file of rules
      parameters:
        - $ref: '#/components/parameters/keyspace'
        - $ref: '#/components/parameters/after'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: true
              description: 'A file of rules, as docs/users/rules.md describes it.'
            example: {shop: {keys: {'*': {write: ['*']}}}}
      responses:
        '200':
          description: One page, with a sentence for each key that doesn't fit.
          content:
            application/json:
              schema:
                type: object
                required: [misfits, next]
                properties:
                  misfits: {type: object, additionalProperties: {type: string}}
                  next: {$ref: '#/components/schemas/Next'}
        '404': {$ref: '#/components/responses/NotFound'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/dev/token:
    get:
      operationId: getDevToken
      tags: [Access]
      x-needs: nothing
      security: []
      summary: Get a token for any user, under `serve --dev`
      parameters:
        - $ref: '#/components/parameters/user'
      responses:
        '200':
          description: The token.
          content:
            application/json:
              schema: {type: object, required: [token], properties: {token: {type: string}}}
        '404': {$ref: '#/components/responses/NotFound'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/peer:
    get:
      operationId: syncOverWebSocket
      tags: [Sync]
      x-needs: nothing
      security: []
      summary: Sync a device over a WebSocket
      description: >-
        The npm package and `serve --attach` use this route. The subprotocol is `syncline`. If the
        daemon needs a token, the device sends it over the WebSocket.
      responses:
        '101':
          description: The WebSocket is open.
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/delivery:
    get:
      operationId: getDelivery
      tags: [Sync]
      x-needs: name
      summary: Learn whether changes have arrived
      parameters:
        - $ref: '#/components/parameters/onlyKeyspace'
        - $ref: '#/components/parameters/keyspacePrefix'
      responses:
        '200':
          description: A device fills `keyspaces` and adds `summary`, and a hub fills `refused`.
          content:
            application/json:
              schema:
                type: object
                required: [keyspaces, refused]
                properties:
                  keyspaces: {type: array, items: {$ref: '#/components/schemas/Delivery'}}
                  refused: {type: array, items: {$ref: '#/components/schemas/RefusedWork'}}
                  summary: {$ref: '#/components/schemas/SyncSummary'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/load:
    post:
      operationId: loadKeyspace
      tags: [Sync]
      x-needs: operating
      summary: Open a keyspace on a device, and wait for its first sync
      parameters:
        - $ref: '#/components/parameters/keyspace'
        - $ref: '#/components/parameters/timeout'
      responses:
        '200':
          description: The keyspace has loaded.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Delivery'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/set-aside:
    get:
      operationId: listSetAside
      tags: [Sync]
      x-needs: name
      summary: List the changes that a device has set aside
      parameters:
        - $ref: '#/components/parameters/onlyKeyspace'
      responses:
        '200':
          description: The items.
          content:
            application/json:
              schema:
                type: object
                required: [items]
                properties:
                  items: {type: array, items: {$ref: '#/components/schemas/SetAside'}}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}
    post:
      operationId: restoreSetAside
      tags: [Sync]
      x-needs: operating
      summary: Restore one item of the changes that were set aside
      parameters:
        - name: id
          in: query
          required: true
          description: Names the item.
          schema: {type: integer, minimum: 1}
        - name: skip_forbidden
          in: query
          allowEmptyValue: true
          description: Leaves the keys that rules forbid in the item.
          schema: {$ref: '#/components/schemas/Flag'}
        - name: even_if_uncertain
          in: query
          allowEmptyValue: true
          description: Accepts that changes which may still arrive count twice.
          schema: {$ref: '#/components/schemas/Flag'}
      responses:
        '200': {$ref: '#/components/responses/Done'}
        '404': {$ref: '#/components/responses/NotFound'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}
    delete:
      operationId: dismissSetAside
      tags: [Sync]
      x-needs: operating
      summary: Remove one item of the changes that were set aside
      parameters:
        - name: id
          in: query
          required: true
          description: Names the item.
          schema: {type: integer, minimum: 1}
      responses:
        '200': {$ref: '#/components/responses/Done'}
        '404': {$ref: '#/components/responses/NotFound'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/edits:
    get:
      operationId: listWaitingEdits
      tags: [Edits]
      x-needs: read
      summary: List the edits that wait for their verdicts
      parameters:
        - $ref: '#/components/parameters/keyspace'
      responses:
        '200':
          description: The edits, in the order of judging.
          content:
            application/json:
              schema:
                type: object
                required: [edits]
                properties:
                  edits: {type: array, items: {$ref: '#/components/schemas/WaitingEdit'}}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/verdict:
    get:
      operationId: getVerdict
      tags: [Edits]
      x-needs: read
      summary: Wait until an edit is accepted or rejected
      description: After a timeout, the edit still waits.
      parameters:
        - $ref: '#/components/parameters/keyspace'
        - name: version
          in: query
          required: true
          description: Names the edit, as the answer to its write did.
          schema: {type: string}
        - $ref: '#/components/parameters/timeout'
      responses:
        '200':
          description: The verdict.
          content:
            application/json:
              schema:
                type: object
                required: [accepted, rejection]
                properties:
                  accepted: {type: boolean}
                  rejection:
                    oneOf: [{$ref: '#/components/schemas/Rejection'}, {type: 'null'}]
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/rejections:
    get:
      operationId: listRejections
      tags: [Edits]
      x-needs: read
      summary: List the edits that were rejected
      parameters:
        - $ref: '#/components/parameters/keyspace'
      responses:
        '200':
          description: The rejections, oldest first.
          content:
            application/json:
              schema:
                type: object
                required: [rejections]
                properties:
                  rejections: {type: array, items: {$ref: '#/components/schemas/Rejection'}}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}
    delete:
      operationId: dismissRejection
      tags: [Edits]
      x-needs: write
      summary: Remove a rejection for all replicas
      parameters:
        - $ref: '#/components/parameters/keyspace'
        - name: id
          in: query
          required: true
          description: Names the rejection.
          schema: {type: string}
      responses:
        '200': {$ref: '#/components/responses/Done'}
        '404': {$ref: '#/components/responses/NotFound'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/status:
    get:
      operationId: getStatus
      tags: [Monitoring]
      x-needs: name
      summary: Read the state of the daemon
      parameters:
        - $ref: '#/components/parameters/keyspacePrefix'
        - name: brief
          in: query
          allowEmptyValue: true
          description: >-
            Leaves out `keyspaces`, `peers`, `agreed` and `unheld`, keeps the 10 worst findings, and
            adds `trends`.
          schema: {$ref: '#/components/schemas/Flag'}
        - name: mark
          in: query
          description: >-
            Adds `mark_reached` for this id, which has up to 64 bytes. The daemon keeps the last 32
            ids.
          schema: {type: string}
        - name: strict
          in: query
          description: >-
            By default, own changes and files that no peer takes keep `mark_reached` false, except on
            the only hub of a cluster. `false` turns that off. With `true` or without a value, they
            count on each hub, and so does the refused work of its devices.
          schema: {type: string, enum: ['', 'true', '1', 'false']}
      responses:
        '200':
          description: The status.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Status'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/keyspaces:
    get:
      operationId: listKeyspaces
      tags: [Monitoring]
      x-needs: name
      summary: List keyspaces
      parameters:
        - $ref: '#/components/parameters/keyspacePrefix'
        - $ref: '#/components/parameters/contains'
        - $ref: '#/components/parameters/after'
        - $ref: '#/components/parameters/offset'
        - $ref: '#/components/parameters/rowLimit'
        - name: trouble_first
          in: query
          allowEmptyValue: true
          description: Returns up to 100, the worst first. It takes neither `after` nor `offered`.
          schema: {$ref: '#/components/schemas/Flag'}
        - name: offered
          in: query
          allowEmptyValue: true
          description: Lists the names that connected peers have and this daemon doesn't.
          schema: {$ref: '#/components/schemas/Flag'}
      responses:
        '200':
          description: One page.
          content:
            application/json:
              schema:
                type: object
                required: [keyspaces, next, total]
                properties:
                  keyspaces: {type: array, items: {$ref: '#/components/schemas/Keyspace'}}
                  next: {$ref: '#/components/schemas/Next'}
                  total: {type: integer}
                  troubled: {type: integer, description: Comes with `trouble_first`.}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/peers:
    get:
      operationId: listPeers
      tags: [Monitoring]
      x-needs: name
      summary: List peers, the worst first
      parameters:
        - name: keyspace
          in: query
          description: Shows how the peers stand in this keyspace.
          schema: {type: string}
        - $ref: '#/components/parameters/keyspacePrefix'
        - $ref: '#/components/parameters/contains'
        - $ref: '#/components/parameters/offset'
        - $ref: '#/components/parameters/rowLimit'
      responses:
        '200':
          description: One page.
          content:
            application/json:
              schema:
                type: object
                required: [peers, total]
                properties:
                  peers: {type: array, items: {$ref: '#/components/schemas/Peer'}}
                  total: {type: integer}
                  digest: {type: string, description: This daemon's digest of the named keyspace.}
        '404': {$ref: '#/components/responses/NotFound'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/notices:
    get:
      operationId: listNotices
      tags: [Monitoring]
      x-needs: name
      summary: List the newest notices
      parameters:
        - name: limit
          in: query
          description: Returns at most so many.
          schema: {type: integer, minimum: 1}
      responses:
        '200':
          description: The notices.
          content:
            application/json:
              schema:
                type: object
                required: [notices]
                properties:
                  notices: {type: array, items: {$ref: '#/components/schemas/Finding'}}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /metrics:
    get:
      operationId: getMetrics
      tags: [Monitoring]
      x-needs: name
      summary: Read the metrics
      responses:
        '200':
          description: The metrics, in the text format of Prometheus.
          content:
            text/plain:
              schema: {type: string}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /livez:
    get:
      operationId: getLive
      tags: [Monitoring]
      x-needs: nothing
      security: []
      summary: Check that the daemon runs
      responses:
        '200':
          description: The daemon runs.
          content:
            application/json:
              schema: {type: object, required: [live], properties: {live: {const: true}}}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /readyz:
    get:
      operationId: getReady
      tags: [Monitoring]
      x-needs: nothing
      security: []
      summary: Check that the daemon is ready
      description: >-
        Answers 503 until a new replica has been in sync once, and while the disk takes no writes.
      responses:
        '200':
          description: The daemon is ready.
          content:
            application/json:
              schema: {type: object, required: [ready], properties: {ready: {const: true}}}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /:
    get:
      operationId: getDashboard
      tags: [Monitoring]
      x-needs: nothing
      security: []
      summary: Open the dashboard
      responses:
        '200':
          description: The page. Its scripts and its style sheet are no part of this API.
          content:
            text/html:
              schema: {type: string}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/members:
    get:
      operationId: listMembers
      tags: [Operating]
      x-needs: name
      summary: List the members, which confirm writes and fresh reads
      responses:
        '200': {$ref: '#/components/responses/Members'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}
    post:
      operationId: changeMembers
      tags: [Operating]
      x-needs: operating
      summary: Add or remove a member
      description: Needs either `add` or `remove`.
      parameters:
        - name: add
          in: query
          description: Gives the id of the store to add, which it shows as `self`.
          schema: {type: string}
        - name: label
          in: query
          description: Gives the new member a name for people.
          schema: {type: string}
        - name: remove
          in: query
          description: Gives the id of the store to remove.
          schema: {type: string}
      responses:
        '200': {$ref: '#/components/responses/Members'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/voters:
    post:
      operationId: changeVoters
      tags: [Operating]
      x-needs: operating
      summary: Found an agreed keyspace, or list or name its voters
      parameters:
        - $ref: '#/components/parameters/keyspace'
        - name: found
          in: query
          allowEmptyValue: true
          description: Founds the keyspace. Do that once, on one daemon.
          schema: {$ref: '#/components/schemas/Flag'}
        - name: set
          in: query
          description: Gives the ids of all voters, with commas between them.
          schema: {type: string}
        - $ref: '#/components/parameters/timeout'
      responses:
        '200':
          description: This daemon's id as a voter, and the ids of all voters.
          content:
            application/json:
              schema:
                type: object
                required: [self, voters]
                properties:
                  self: {type: string}
                  voters: {$ref: '#/components/schemas/Names'}
        '404': {$ref: '#/components/responses/NotFound'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/join:
    parameters:
      - name: address
        in: query
        required: true
        description: Gives the address of a peer, such as `hub.example:7946`.
        schema: {type: string}
    post:
      operationId: joinAddress
      tags: [Operating]
      x-needs: operating
      summary: Add an address to dial
      responses:
        '200': {$ref: '#/components/responses/Done'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}
    delete:
      operationId: forgetAddress
      tags: [Operating]
      x-needs: operating
      summary: Forget an address
      responses:
        '200': {$ref: '#/components/responses/Done'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/nodes:
    get:
      operationId: listNodes
      tags: [Operating]
      x-needs: name
      summary: List the connected nodes, with their tags
      description: Refuses the token of a user.
      responses:
        '200':
          description: The nodes, with this one.
          content:
            application/json:
              schema:
                type: object
                required: [nodes]
                properties:
                  nodes: {type: array, items: {$ref: '#/components/schemas/NodeInfo'}}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/tags:
    put:
      operationId: setTags
      tags: [Operating]
      x-needs: operating
      summary: Replace the tags of this node, until it stops
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, maxProperties: 16, additionalProperties: {type: string}}
      responses:
        '200': {$ref: '#/components/responses/Done'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/bootstrap:
    post:
      operationId: bootstrap
      tags: [Operating]
      x-needs: operating
      summary: Let this new hub begin an empty cluster
      responses:
        '200':
          description: The hub has a cluster now, or is loading its data.
          content:
            application/json:
              schema:
                type: object
                required: [began]
                properties:
                  began: {type: boolean, description: False if the hub had found a cluster.}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/leave:
    post:
      operationId: leaveCluster
      tags: [Operating]
      x-needs: operating
      summary: Hand the data to the other hubs, and stop the daemon for good
      description: >-
        The hub also ends its membership, and takes no more writes. If the request fails, the daemon goes on.
        A caller that closes its connection cancels the request, but not one that only stops sending.
        Without a timeout, it waits as long as another hub may need to check the data.
      parameters:
        - $ref: '#/components/parameters/timeout'
        - name: force
          in: query
          allowEmptyValue: true
          description: Leaves although data or a majority is lost.
          schema: {$ref: '#/components/schemas/Flag'}
      responses:
        '200': {$ref: '#/components/responses/LastCopies'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/last-copies:
    get:
      operationId: listLastCopies
      tags: [Operating]
      x-needs: operating
      summary: Ask the other hubs, and list what would be lost with this daemon
      parameters:
        - $ref: '#/components/parameters/timeout'
      responses:
        '200': {$ref: '#/components/responses/LastCopies'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/fetch:
    post:
      operationId: fetchKeyspace
      tags: [Operating]
      x-needs: operating
      summary: Begin to hold a keyspace that a connected peer offers
      parameters:
        - $ref: '#/components/parameters/keyspace'
      responses:
        '200': {$ref: '#/components/responses/Done'}
        '404': {$ref: '#/components/responses/NotFound'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/adopt:
    post:
      operationId: adoptDevices
      tags: [Operating]
      x-needs: operating
      summary: Let a restored hub take what trusted devices have
      description: The keyspace may be a pattern, such as `project/*`.
      parameters:
        - name: names
          in: query
          required: true
          description: Gives the name of a device, or a pattern such as `till/*`.
          schema: {type: string}
        - $ref: '#/components/parameters/keyspace'
      responses:
        '200': {$ref: '#/components/responses/Done'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/restored:
    get:
      operationId: getRestore
      tags: [Operating]
      x-needs: operating
      summary: Show what is left to do after a restore
      responses:
        '200':
          description: Each list has at most 10,000 rows. Times are in milliseconds since 1970.
          content:
            application/json:
              schema:
                type: object
                required: [restored, devices, devices_total]
                properties:
                  restored: {type: boolean, description: Whether a restore is unfinished.}
                  time: {type: integer}
                  origin: {$ref: '#/components/schemas/Origin'}
                  devices:
                    type: array
                    description: The copies on devices with changes that this hub has lost.
                    items:
                      type: object
                      properties:
                        device: {type: string}
                        store: {type: string}
                        keyspace: {type: string}
                        connected: {type: boolean}
                        only_reads: {type: boolean}
                  devices_total: {type: integer}
                  hubs_to_ask:
                    type: array
                    description: The addresses of the other hubs, whose devices `devices` leaves out. Absent without any.
                    items: {type: string}
                  other_hubs:
                    type: array
                    description: The stores of other hubs that hold deletions back. Absent if none does.
                    items: {type: string}
                  roles_paused:
                    type: boolean
                    description: Present while roles from before a restore wait for their confirmation.
                  grants:
                    type: object
                    description: Present if changes of grants after `last_change` may be undone.
                    properties:
                      last_change: {type: integer}
                      roles:
                        type: array
                        items:
                          type: object
                          properties:
                            keyspace: {type: string}
                            user: {type: string}
                            role: {type: string}
                      roles_total: {type: integer}
                      invitations:
                        type: array
                        description: These are open, but may have been used or revoked.
                        items:
                          type: object
                          properties:
                            keyspace: {type: string}
                            id: {type: string}
                            role: {type: string}
                      invitations_total: {type: integer}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}
    delete:
      operationId: finishRestore
      tags: [Operating]
      x-needs: operating
      summary: Finish a restore, so that the doctor no longer reports it
      description: >-
        Fails with 409 while roles are paused. Also ends the finding `grants_outdated`, unless a device refuses a
        keyspace.
      responses:
        '200':
          description: The restore is finished.
          content:
            application/json:
              schema:
                type: object
                properties:
                  dismissed_users:
                    type: integer
                    description: The users whose devices knew newer grants. Absent if there are none.
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/restored/roles:
    post:
      operationId: confirmRoles
      tags: [Operating]
      x-needs: operating
      summary: Let the roles and invitations from before a restore take effect again
      description: Repeat the removals since the backup first.
      parameters:
        - $ref: '#/components/parameters/timeout'
      responses:
        '200':
          description: No role is paused any more.
          content:
            application/json:
              schema: {type: object}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/recover:
    post:
      operationId: recover
      tags: [Operating]
      x-needs: operating
      summary: Go on with this hub's copy of an agreed keyspace after its voters are lost
      description: '`really` must repeat the keyspace. Fails with 409 while the voters can decide.'
      parameters:
        - $ref: '#/components/parameters/keyspace'
        - $ref: '#/components/parameters/dryRun'
        - $ref: '#/components/parameters/really'
        - $ref: '#/components/parameters/timeout'
      responses:
        '200':
          description: The keyspace that has the data now. Only the grants get a new name.
          content:
            application/json:
              schema:
                type: object
                required: [done, keyspace]
                properties:
                  done: {type: boolean}
                  keyspace: {type: string}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/grants/recover:
    post:
      operationId: recoverGrants
      tags: [Operating]
      x-needs: operating
      summary: Go on with this hub's grants after their voters are lost
      description: '`really` must be `grants`. Fails with 409 while the voters can decide.'
      parameters:
        - $ref: '#/components/parameters/dryRun'
        - $ref: '#/components/parameters/really'
        - $ref: '#/components/parameters/timeout'
      responses:
        '200':
          description: The keyspace that has the grants now.
          content:
            application/json:
              schema:
                type: object
                required: [done, keyspace]
                properties:
                  done: {type: boolean}
                  keyspace: {type: string}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/hand-over:
    post:
      operationId: handOver
      tags: [Operating]
      x-needs: operating
      summary: Drop a prefix once another group of hubs has it
      description: First restart the daemon with `--keyspaces` that leave the prefix out.
      parameters:
        - name: prefix
          in: query
          required: true
          description: Names the keyspaces to hand over.
          schema: {type: string}
        - $ref: '#/components/parameters/timeout'
      responses:
        '200':
          description: The number of keyspaces that were dropped.
          content:
            application/json:
              schema: {type: object, required: [dropped], properties: {dropped: {type: integer}}}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/reload:
    post:
      operationId: reload
      tags: [Operating]
      x-needs: operating
      summary: Read the files for security and rules again
      parameters:
        - $ref: '#/components/parameters/dryRun'
      responses:
        '200':
          description: A warning for each role that users have and the rules lack.
          content:
            application/json:
              schema: {type: object, properties: {warnings: {type: array, items: {type: string}}}}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/scrub:
    post:
      operationId: scrub
      tags: [Operating]
      x-needs: operating
      summary: Check the store for damage, and repair what can be repaired
      responses:
        '200':
          description: The health of the store.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Store'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/give-up:
    post:
      operationId: giveUp
      tags: [Deleting]
      x-needs: operating
      summary: Stop waiting for the repair of damaged data
      parameters:
        - name: keyspace
          in: query
          description: Gives up the damaged data of this keyspace.
          schema: {type: string}
        - name: commits
          in: query
          allowEmptyValue: true
          description: Ends the report of lost commits instead, and needs no `really`.
          schema: {$ref: '#/components/schemas/Flag'}
        - $ref: '#/components/parameters/dryRun'
        - $ref: '#/components/parameters/really'
      responses:
        '200':
          description: What was damaged.
          content:
            application/json:
              schema:
                type: object
                required: [done]
                properties:
                  done: {type: boolean}
                  keys: {type: array, items: {type: string}}
                  ranges:
                    type: array
                    description: The keys after `key` and up to `last` may be lost. Null stands for the end.
                    items:
                      type: object
                      properties: {key: {type: string}, last: {type: [string, 'null']}}
                  values: {type: integer, description: How many values the keyspace should have.}
                  values_lost: {type: integer, description: How many of them can't be read.}
                  unsound: {type: boolean, description: Further keys are missing or outdated.}
                  outdated:
                    type: array
                    description: The keys that the recent log shows to be outdated.
                    items: {type: string}
                  from_peers:
                    type: array
                    description: The keys whose lost values give way to a peer's copies, which may be older.
                    items: {type: string}
                  lost_commits: {type: boolean}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/backup:
    post:
      operationId: backUp
      tags: [Operating]
      x-needs: local_socket
      summary: Download a backup of the store
      parameters:
        - name: force
          in: query
          allowEmptyValue: true
          description: Makes it although this new daemon has neither its cluster's data nor own writes.
          schema: {$ref: '#/components/schemas/Flag'}
        - name: without_files
          in: query
          allowEmptyValue: true
          description: >-
            Makes it although the daemon has attached files. Otherwise that fails with 409, unless a
            caller has paused their deletion to copy them.
          schema: {$ref: '#/components/schemas/Flag'}
      responses:
        '200':
          description: >-
            The database, without the attached files. If it has damaged data, the header
            `Syncline-Damage` has JSON like the `damage` of a scrub.
          content:
            application/vnd.sqlite3: {}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/convert:
    post:
      operationId: convertStore
      tags: [Operating]
      x-needs: operating
      summary: Pack the documents of an older store
      description: >-
        Other requests go on meanwhile. After a failure, the data is whole, so repeat the request.
      parameters:
        - name: format
          in: query
          required: true
          description: Format 7 keeps documents in compressed blocks.
          schema: {type: integer, enum: [7]}
      responses:
        '200':
          description: The store has the format.
          content:
            application/json:
              schema:
                type: object
                required: [before, format]
                properties:
                  before: {type: integer}
                  format: {type: integer}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/purge:
    post:
      operationId: purge
      tags: [Deleting]
      x-needs: operating
      summary: Remove deleted values from the disk
      responses:
        '200':
          description: What was deleted, and what had to stay. Most counts are absent if they are 0.
          content:
            application/json:
              schema:
                type: object
                required: [changes_kept]
                properties:
                  changes_kept: {type: integer}
                  hidden_kept: {type: integer}
                  files_deleted: {type: integer}
                  files_kept: {type: integer}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/drop:
    post:
      operationId: dropKeyspaces
      tags: [Deleting]
      x-needs: operating
      summary: Remove keyspaces from this daemon
      description: >-
        Needs `keyspace` or `prefix`. After a 500, a part may be done, so repeat the request.
      parameters:
        - $ref: '#/components/parameters/onlyKeyspace'
        - $ref: '#/components/parameters/keyspacePrefix'
        - $ref: '#/components/parameters/dryRun'
        - $ref: '#/components/parameters/really'
        - name: last_copy
          in: query
          allowEmptyValue: true
          description: Drops a keyspace even if no other hub has its data.
          schema: {$ref: '#/components/schemas/Flag'}
      responses:
        '200':
          description: The first 100 keyspaces. Those that lose data come first.
          content:
            application/json:
              schema:
                type: object
                required: [done, keyspaces, keyspaces_total, last_copies]
                properties:
                  done: {type: boolean}
                  keyspaces_total: {type: integer}
                  last_copies: {type: integer}
                  keyspaces:
                    type: array
                    items:
                      type: object
                      required: [name, keys, more_keys, copies, last_copy]
                      properties:
                        name: {type: string}
                        keys: {type: integer}
                        more_keys: {type: boolean}
                        files: {type: integer}
                        copies: {type: integer, description: How many hubs have a copy.}
                        last_copy: {type: boolean}
        '404': {$ref: '#/components/responses/NotFound'}
        '409':
          description: >-
            The drop isn't safe. The error is `last_copy`, `changed`, `voter` or `bridge`.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Error'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/erase-by:
    post:
      operationId: eraseByName
      tags: [Deleting]
      x-needs: operating
      summary: Erase all that one device or user wrote
      description: >-
        Covers all keyspaces, unless the request has `keyspace` or `prefix`. After a 500, a part may
        be done, so repeat the request.
      parameters:
        - name: name
          in: query
          required: true
          description: Gives the name under which the device or user wrote.
          schema: {type: string}
        - $ref: '#/components/parameters/onlyKeyspace'
        - $ref: '#/components/parameters/keyspacePrefix'
        - $ref: '#/components/parameters/dryRun'
        - $ref: '#/components/parameters/really'
      responses:
        '200':
          description: The number of values, in all and in each of the first 100 keyspaces.
          content:
            application/json:
              schema:
                type: object
                required: [done, connected, values, keyspaces, keyspaces_total]
                properties:
                  done: {type: boolean}
                  connected: {type: boolean, description: Whether a peer of this name is connected.}
                  values: {type: integer}
                  keyspaces_total: {type: integer}
                  keyspaces:
                    type: array
                    items:
                      type: object
                      required: [name, values]
                      properties: {name: {type: string}, values: {type: integer}}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/start-over:
    post:
      operationId: startOver
      tags: [Deleting]
      x-needs: operating
      summary: Empty a keyspace on a device, which then loads it again
      parameters:
        - $ref: '#/components/parameters/keyspace'
        - $ref: '#/components/parameters/dryRun'
        - $ref: '#/components/parameters/really'
        - name: force
          in: query
          allowEmptyValue: true
          description: Goes on although the hub's data differs at equal versions, and sets all values aside.
          schema: {$ref: '#/components/schemas/Flag'}
      responses:
        '200':
          description: The data that only this device had.
          content:
            application/json:
              schema:
                type: object
                required: [done, given_up]
                properties:
                  done: {type: boolean}
                  given_up: {$ref: '#/components/schemas/JsonObject'}
        '404': {$ref: '#/components/responses/NotFound'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

  /v1/rejoin:
    post:
      operationId: rejoin
      tags: [Deleting]
      x-needs: operating
      summary: Give up this copy of an agreed keyspace that was founded twice
      parameters:
        - $ref: '#/components/parameters/keyspace'
      responses:
        '200':
          description: The data that the copy had.
          content:
            application/json:
              schema:
                type: object
                required: [given_up]
                properties:
                  given_up: {$ref: '#/components/schemas/JsonObject'}
        4XX: {$ref: '#/components/responses/Refused'}
        5XX: {$ref: '#/components/responses/Failed'}

components:
  securitySchemes:
    token:
      type: http
      scheme: bearer
      description: A token of `syncline-keys token`, or a JWT of your login.

  parameters:
    keyspace:
      name: keyspace
      in: query
      required: true
      description: >-
        Names the keyspace, with 1 to 255 bytes. Names that begin with `syncline.` or `votes/` are
        reserved.
      schema: {type: string, minLength: 1, maxLength: 255}
      example: shop
    onlyKeyspace:
      name: keyspace
      in: query
      description: Covers only this keyspace.
      schema: {type: string}
    keyspacePrefix:
      name: prefix
      in: query
      description: Covers only the keyspaces whose names begin with this.
      schema: {type: string}
    key:
      name: key
      in: query
      required: true
      description: Names the key.
      schema: {type: string}
      example: order/7
    optionalKey:
      name: key
      in: query
      description: Names the key. Without it, the answer is a page.
      schema: {type: string}
    keyPrefix:
      name: prefix
      in: query
      description: Covers only the keys that begin with this.
      schema: {type: string}
    pointer:
      name: pointer
      in: query
      description: >-
        Names one place by a JSON Pointer, such as `/lines/0`. To write a place, its parent must
        exist.
      schema: {type: string}
    counterPath:
      name: path
      in: query
      description: Leads to a counter inside maps and lists, as JSON such as `["a","b"]`.
      schema: {type: string}
    after:
      name: after
      in: query
      description: Continues after the page that had this `next`.
      schema: {type: string}
    keyLimit:
      name: limit
      in: query
      description: Ends the page after so many keys. It also ends after 4 MiB.
      schema: {type: integer, minimum: 1}
    rowLimit:
      name: limit
      in: query
      description: Ends the page after so many rows. More than 1,000 count as 1,000.
      schema: {type: integer, minimum: 1, default: 100}
    offset:
      name: offset
      in: query
      description: Skips so many rows.
      schema: {type: integer, minimum: 0}
    contains:
      name: contains
      in: query
      description: Searches the names, ignoring the case of ASCII letters.
      schema: {type: string}
    fresh:
      name: fresh
      in: query
      description: >-
        First catches up with a majority of the members, for at most this long. Without members, a
        device catches up with its hubs.
      schema: {$ref: '#/components/schemas/Duration'}
    once:
      name: once
      in: query
      description: >-
        Makes the write safe to repeat at the same daemon, even after a restart. Give each write its
        own value, of up to 128 bytes: another write with a used value gets 400. Agreed keyspaces
        don't take it.
      schema: {type: string, minLength: 1, maxLength: 128}
    idempotencyKey:
      name: Idempotency-Key
      in: header
      description: Works like `once`.
      schema: {type: string}
    confirm:
      name: confirm
      in: query
      description: >-
        Waits until a number of members, a `majority` or `all` have the write. `hubs:2` needs no
        members, and waits for any two hubs besides this daemon.
      schema: {type: string, pattern: '^((hubs:)?[1-9][0-9]*|majority|all)$'}
    timeout:
      name: timeout
      in: query
      description: >-
        Says how long the request may wait for others. The default is `5s`, and the most is `10m`.
      schema: {$ref: '#/components/schemas/Duration'}
    identifiedBy:
      name: identified_by
      in: query
      description: Recognises the objects in arrays by this member, such as `sku`.
      schema: {type: string}
    whole:
      name: whole
      in: query
      allowEmptyValue: true
      description: >-
        Stores a part of the value as one value, which never merges by parts. It is a JSON Pointer
        into the value, or a JSON array of several.
      schema: {type: string}
    documentTtl:
      name: ttl
      in: query
      description: A put of the whole document sets its deadline. Other writes renew it. The key needs a rule for expiry.
      schema: {$ref: '#/components/schemas/Duration'}
    ifMatch:
      name: If-Match
      in: header
      description: Fails with 412 unless the data has one of these `ETag`s. With `*`, it must exist.
      schema: {type: string}
    ifNoneMatch:
      name: If-None-Match
      in: header
      description: >-
        If the data has one of these `ETag`s, a read gets 304 and a write gets 412. With `*`, that
        happens if it exists, and a `PUT` of a document without a `ttl` writes a default, which
        yields to the concurrent writes of other replicas.
      schema: {type: string}
    file:
      name: file
      in: query
      required: true
      description: Gives the reference of the file. Escape it, because a type may have a `+`.
      schema: {type: string}
    user:
      name: user
      in: query
      required: true
      description: Gives the id of the user, as your login knows it.
      schema: {type: string}
    role:
      name: role
      in: query
      required: true
      description: Names one of the roles in the daemon's file of rules.
      schema: {type: string}
    dryRun:
      name: dry_run
      in: query
      allowEmptyValue: true
      description: Only says what the request would do. Give either this or `really`.
      schema: {$ref: '#/components/schemas/Flag'}
    really:
      name: really
      in: query
      description: Must repeat the keyspace, prefix, name or user that the request removes.
      schema: {type: string}

  headers:
    ETag:
      description: Stands for the present state of the whole key, or of a page.
      schema: {type: string}

  requestBodies:
    Entry:
      required: true
      content:
        application/json:
          schema: {$ref: '#/components/schemas/NewEntry'}
          example: {type: or_set, value: [apples]}

  responses:
    LastCopies:
      description: What no other hub is proven to keep. A keyspace that the caller may not read has no name.
      content:
        application/json:
          schema:
            type: object
            required: [last_copies]
            properties:
              last_copies: {type: array, items: {$ref: '#/components/schemas/LastCopy'}}
    Done:
      description: The request took effect.
      content:
        application/json:
          schema: {type: object, properties: {}}
    Written:
      description: The write took effect.
      content:
        application/json:
          schema:
            type: object
            required: [repeated]
            properties:
              repeated:
                type: boolean
                description: >-
                  Says that this `once` or this seed was written before, so nothing changed now.
              reads_as:
                description: >-
                  The value of a set or map, if it reads differently from what was put without a type.
                  The answer to an update has it by key.
              sealed:
                type: array
                items: {type: string}
                description: The keys of the new sealed records. A repeated write lacks them.
              saved:
                type: boolean
                description: >-
                  Is false if a put with a base has edited a place that was erased since. Otherwise
                  it is absent. A repeated write checks that again.
              warning: {type: string, description: Names a part of the body that had no effect.}
              version:
                type: string
                description: Names the edit for `/v1/verdict`, if a judged keyspace has changed.
              held_by: {type: integer, description: How many members or other hubs have the write.}
              of: {type: integer, description: How many members or linked hubs there are.}
    Attached:
      description: The reference of the file.
      content:
        application/json:
          schema: {type: object, required: [file], properties: {file: {type: string}}}
    FileState:
      description: The state of the file.
      content:
        application/json:
          schema: {$ref: '#/components/schemas/FileState'}
    Rights:
      description: The rights of the counter.
      content:
        application/json:
          schema:
            type: object
            required: [available, holdings]
            properties:
              available: {type: integer, description: What this daemon can spend.}
              holdings:
                type: object
                description: The rights of each holder, by its id.
                additionalProperties: {type: integer}
    RoleChanged:
      description: The user's role now, or `null` after a removal.
      content:
        application/json:
          schema: {$ref: '#/components/schemas/RoleChange'}
    Members:
      description: The members, and the id of this daemon's store.
      content:
        application/json:
          schema:
            type: object
            required: [self, members]
            properties:
              self: {type: string}
              members:
                type: array
                items:
                  type: object
                  required: [id, label, answered]
                  properties:
                    id: {type: string}
                    label: {type: string}
                    answered: {type: boolean, description: Whether the member has ever answered.}
                    connected:
                      type: boolean
                      description: Whether it has a link to this daemon or to a linked hub. Not for users.
    NotModified:
      description: The data still has a tag of `If-None-Match`.
    NotFound:
      description: What the request names isn't here (`not_found`). Nothing changed.
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Error'}
    Changed:
      description: A condition failed (`changed`). Nothing changed.
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Error'}
    TooLarge:
      description: The request or its result is too large (`too_large`). Nothing changed.
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Error'}
    GrantConflict:
      description: The change isn't possible (`aborted` or `limit`) until you remove the cause in `detail`.
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Error'}
    Refused:
      description: |
        Nothing changed.

        | status | `error` | what to do |
        |---|---|---|
        | 401, 403 | `denied` | Check the token, the policy, the write rules and the origin. |
        | 408 | `too_slow` | Send the request faster. |
        | 429 | `limit` | Try again later. |
        | others | `invalid_argument`, `wrong_type`, `too_large`... | Correct the request. |
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Error'}
    Failed:
      description: |
        | status | `error` | what to do |
        |---|---|---|
        | 503 | `limit`, `no_peer`, `disk_full`... | Nothing changed. Try again later. |
        | 500, 504 | `unknown`, `timeout` | A write may have taken effect. Repeat it with `once`. |
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Error'}

  schemas:
    Origin:
      type: object
      description: What the store was when the daemon started. Later releases may add values.
      required: [verdict, evidence, what]
      properties:
        verdict: {type: string, description: 'One of created, same, unproven, changed, copy, restored and declared.'}
        evidence: {type: string}
        what: {type: string, description: A sentence for people.}
    Error:
      type: object
      required: [error, detail]
      properties:
        error: {type: string, description: A word for programs.}
        detail: {type: string, description: A sentence for people.}
    Flag: {type: string, enum: ['']}
    Duration: {type: string, pattern: '^[0-9]+(ms|s|m|h|d)$', examples: [5s]}
    Time: {type: integer, description: Milliseconds since 1970.}
    Position: {type: integer, minimum: 0}
    Names: {type: array, items: {type: string}}
    Next:
      type: [string, 'null']
      description: Unless it is `null`, give it as `after` to get the next page.
    Json:
      description: Any JSON. Numbers keep all their digits.
    JsonObject: {type: object, additionalProperties: true}
    Value:
      description: >-
        A value outside a document. A large integer is `{"$int":"9007199254740993"}`, a whole double
        is `{"$real":3}`, and bytes are `{"$base64":"..."}`.
    Type:
      type: string
      description: The data type. A key with objects of more than one type reads as `several`.
      enum: [document, text, list, lww_register, mv_register, max_register, min_register, or_set,
             rw_set, g_set, or_map, g_map, lww_map, pn_counter, g_counter, bounded_counter, ew_flag,
             dw_flag, uniques, histogram, several]

    JsonPatch:
      type: array
      items:
        type: object
        required: [op, path]
        properties:
          op: {type: string, enum: [add, remove, replace, move, copy, test]}
          path: {type: string}
          from: {type: string}
          value: {$ref: '#/components/schemas/Json'}
    DocumentPage:
      type: object
      required: [documents, next]
      properties:
        documents: {type: object, additionalProperties: {$ref: '#/components/schemas/Json'}}
        next: {$ref: '#/components/schemas/Next'}
    Conflicts:
      type: object
      required: [conflicts]
      properties:
        conflicts:
          type: array
          items:
            type: object
            required: [pointer, value, writer]
            properties:
              pointer: {type: string}
              value: {$ref: '#/components/schemas/Json'}
              writer: {type: string}
              time: {$ref: '#/components/schemas/Time'}
    KeysWithConflicts:
      type: object
      required: [keys]
      properties:
        keys: {type: array, items: {type: string}}
    Spans:
      type: object
      required: [spans]
      properties:
        spans: {type: array, items: {$ref: '#/components/schemas/Span'}}
    Span:
      type: object
      description: A format of a text. Positions count code points.
      required: [begin, end, attribute, value]
      properties:
        begin: {$ref: '#/components/schemas/Position'}
        end: {$ref: '#/components/schemas/Position'}
        attribute: {type: string}
        value: {$ref: '#/components/schemas/Value'}
        expand:
          type: string
          description: Says at which ends new text gets the format. Only writes have it.
          enum: [after, before, both, none]
    NewEntry:
      type: object
      description: >-
        Without `type`, a new key becomes an `lww_register`, an `or_set` or an `or_map`, or a
        `document` if none of these can hold the value.
      required: [value]
      properties:
        type: {$ref: '#/components/schemas/Type'}
        value: {$ref: '#/components/schemas/Value'}
        formats: {type: array, description: 'The formats of texts, as in an export.'}
        places: {type: array, description: 'The kinds of parts in documents, as in an export.'}
    Entry:
      type: object
      required: [type, value]
      properties:
        type: {$ref: '#/components/schemas/Type'}
        value: {$ref: '#/components/schemas/Value'}
        formats: {type: array}
        places: {type: array}
        spans: {type: array, items: {$ref: '#/components/schemas/Span'}}
        items:
          type: array
          items:
            type: object
            required: [id]
            properties:
              id: {type: string}
              type: {$ref: '#/components/schemas/Type'}
              value: {$ref: '#/components/schemas/Value'}
        writes: {type: array, maxItems: 1000, items: {$ref: '#/components/schemas/Write'}}
        writes_total: {type: integer}
    EntryPage:
      type: object
      required: [keys, next]
      properties:
        keys: {type: object, additionalProperties: {$ref: '#/components/schemas/Entry'}}
        next: {$ref: '#/components/schemas/Next'}
        state: {type: string, description: 'With `formats`, the first of several pages has it.'}
        overwritten:
          type: boolean
          description: With `formats`, the last page has it if a copy has overwritten the open store.
    Write:
      type: object
      required: [type, path, writer, counter, values, lost, concurrent, local]
      properties:
        type: {$ref: '#/components/schemas/Type'}
        path: {$ref: '#/components/schemas/Names'}
        writer: {type: string}
        name: {type: string, description: 'The name of the writer, if the daemon knows it.'}
        counter: {type: integer}
        time: {$ref: '#/components/schemas/Time'}
        values: {type: array, items: {$ref: '#/components/schemas/Value'}, description: 'In a document, plain JSON.'}
        lost: {type: boolean}
        concurrent: {type: boolean}
        local: {type: boolean}

    Operation:
      description: >-
        One step of an update. Its first member names the key, and one further member is the verb.
      anyOf:
        - {$ref: '#/components/schemas/Expect'}
        - {$ref: '#/components/schemas/PutKey'}
        - {$ref: '#/components/schemas/PatchKey'}
        - {$ref: '#/components/schemas/EraseKey'}
        - {$ref: '#/components/schemas/SealRecord'}
        - {$ref: '#/components/schemas/EditDocument'}
        - {$ref: '#/components/schemas/EditCounter'}
        - {$ref: '#/components/schemas/EditSet'}
        - {$ref: '#/components/schemas/EditMap'}
        - {$ref: '#/components/schemas/SetRegister'}
        - {$ref: '#/components/schemas/SetFlag'}
        - {$ref: '#/components/schemas/CountUnique'}
        - {$ref: '#/components/schemas/CountInHistogram'}
        - {$ref: '#/components/schemas/EditText'}
        - {$ref: '#/components/schemas/EditList'}
        - {$ref: '#/components/schemas/RestorePiece'}
    Element:
      description: An element of a list, by its position or its id.
      oneOf:
        - {$ref: '#/components/schemas/Position'}
        - {type: object, required: [id], properties: {id: {type: string}}}
    Path:
      type: array
      description: Leads to an object inside maps and lists.
      items:
        oneOf:
          - {type: string}
          - {$ref: '#/components/schemas/Element'}
    Splice:
      type: object
      description: Replaces `erase` code points from `at` on. Without `at`, it appends.
      properties:
        at: {$ref: '#/components/schemas/Position'}
        erase: {$ref: '#/components/schemas/Position'}
        insert: {type: string}
    Expect:
      type: object
      description: Fails the update unless the key had this `ETag` before it. `null` means absent.
      required: [expect, tag]
      properties:
        expect: {type: string}
        tag: {type: [string, 'null']}
    PutKey:
      type: object
      description: Works like `PUT /v1/data`.
      required: [put, value]
      properties:
        put: {type: string}
        value: {$ref: '#/components/schemas/Value'}
        type: {$ref: '#/components/schemas/Type'}
        formats: {type: array}
        places: {type: array}
    PatchKey:
      type: object
      description: Works like `PATCH /v1/data`.
      required: [patch, value]
      properties:
        patch: {type: string}
        value: {$ref: '#/components/schemas/Value'}
        type: {$ref: '#/components/schemas/Type'}
    EraseKey:
      type: object
      description: Works like `DELETE /v1/data`.
      required: [erase]
      additionalProperties: false
      properties:
        erase: {type: string}
    SealRecord:
      type: object
      description: Writes a record for a sealed key, which begins with `seal`. The answer has the key.
      required: [seal, value]
      additionalProperties: false
      properties:
        seal: {type: string}
        value: {$ref: '#/components/schemas/Json'}
    EditDocument:
      type: object
      description: >-
        Takes one of the verbs from `put` on. `splice`, `assign` and `mark` make the place a text,
        and `add` makes it a counter.
      required: [document]
      properties:
        document: {type: string}
        pointer: {type: string}
        path: {$ref: '#/components/schemas/Path'}
        identified_by: {type: string}
        whole:
          type: array
          items: {type: string}
          description: Pointers into the value. Each of these parts never merges by parts.
        ttl: {$ref: '#/components/schemas/Duration'}
        base: {description: 'Beside `put`, the copy that you have changed.'}
        put: {$ref: '#/components/schemas/Json'}
        set: {description: 'Like `put`, but also ends the conflicts at and below the place.'}
        put_if_absent: {description: 'Writes a default, which yields to concurrent writes, unless the place exists.'}
        merge: {description: A JSON Merge Patch. It fails if the document is absent.}
        merge_existing: {description: 'Like `merge`, but also fails if the place is an absent member.'}
        patch: {$ref: '#/components/schemas/JsonPatch'}
        erase: {const: true}
        insert:
          type: object
          description: Inserts into an array. Without `at`, it appends.
          required: [value]
          properties:
            at: {$ref: '#/components/schemas/Position'}
            value: {$ref: '#/components/schemas/Json'}
        move:
          type: object
          required: [from, to]
          properties:
            from: {$ref: '#/components/schemas/Position'}
            to: {$ref: '#/components/schemas/Position'}
        make: {type: string, enum: [text, counter]}
        splice: {$ref: '#/components/schemas/Splice'}
        assign: {type: string}
        mark: {$ref: '#/components/schemas/Span'}
        add: {type: integer}
    EditCounter:
      type: object
      description: Takes `add`, or `give` for the rights of a bounded counter.
      required: [counter]
      properties:
        counter: {type: string}
        type: {type: string, enum: [pn_counter, g_counter, bounded_counter]}
        path: {$ref: '#/components/schemas/Path'}
        add: {type: integer}
        give:
          type: object
          required: [to, amount]
          properties: {to: {type: string}, amount: {type: integer}}
    EditSet:
      type: object
      description: Takes `insert` or `erase`.
      required: [set]
      properties:
        set: {type: string}
        type: {type: string, enum: [or_set, rw_set, g_set]}
        path: {$ref: '#/components/schemas/Path'}
        insert: {$ref: '#/components/schemas/Value'}
        erase: {$ref: '#/components/schemas/Value'}
    EditMap:
      type: object
      description: Takes `set` for the fields of an `lww_map`, or `erase` for a field or a child.
      required: [map]
      properties:
        map: {type: string}
        type: {type: string, enum: [lww_map, or_map]}
        path: {$ref: '#/components/schemas/Path'}
        set: {type: object, additionalProperties: {$ref: '#/components/schemas/Value'}}
        erase: {type: string}
    SetRegister:
      type: object
      required: [reg, set]
      properties:
        reg: {type: string}
        type: {type: string, enum: [lww_register, mv_register, max_register, min_register]}
        path: {$ref: '#/components/schemas/Path'}
        set: {$ref: '#/components/schemas/Value'}
    SetFlag:
      type: object
      required: [flag, set]
      properties:
        flag: {type: string}
        type: {type: string, enum: [ew_flag, dw_flag]}
        path: {$ref: '#/components/schemas/Path'}
        set: {type: boolean}
    CountUnique:
      type: object
      required: [uniques, add]
      properties:
        uniques: {type: string}
        type: {const: uniques}
        path: {$ref: '#/components/schemas/Path'}
        add: {$ref: '#/components/schemas/Value'}
    CountInHistogram:
      type: object
      required: [histogram, add]
      properties:
        histogram: {type: string}
        type: {const: histogram}
        path: {$ref: '#/components/schemas/Path'}
        add: {type: number}
    EditText:
      type: object
      description: >-
        Takes `splice`, `assign` or `mark`. A mark with the value `null` removes a format.
      required: [text]
      properties:
        text: {type: string}
        type: {const: text}
        path: {$ref: '#/components/schemas/Path'}
        splice: {$ref: '#/components/schemas/Splice'}
        assign: {type: string}
        mark: {$ref: '#/components/schemas/Span'}
    EditList:
      type: object
      description: Takes `insert`, `set`, `move` or `erase`.
      required: [list]
      properties:
        list: {type: string}
        type: {const: list}
        path: {$ref: '#/components/schemas/Path'}
        insert:
          type: object
          description: Inserts a `value`, or an empty object of a `type`. Without `at`, it appends.
          properties:
            at: {$ref: '#/components/schemas/Position'}
            value: {$ref: '#/components/schemas/Value'}
            type: {$ref: '#/components/schemas/Type'}
        set:
          type: object
          required: [at, value]
          properties:
            at: {$ref: '#/components/schemas/Element'}
            value: {$ref: '#/components/schemas/Value'}
        move:
          type: object
          required: [from, to]
          properties:
            from: {$ref: '#/components/schemas/Element'}
            to: {$ref: '#/components/schemas/Position'}
        erase: {$ref: '#/components/schemas/Element'}
    RestorePiece:
      type: object
      description: >-
        A piece of a key that is too large for one change, as `syncline import` writes it. It has
        `type` and `how`, or else `formats` and `places`.
      required: [restore]
      properties:
        restore: {type: string}
        type: {$ref: '#/components/schemas/Type'}
        how: {type: string, enum: [put, erase, add, remove, splice]}
        path: {type: array}
        pointer: {type: string}
        value: {$ref: '#/components/schemas/Value'}
        at: {$ref: '#/components/schemas/Position'}
        erase: {$ref: '#/components/schemas/Position'}
        size: {$ref: '#/components/schemas/Position'}
        formats: {type: array}
        places: {type: array}

    Query:
      type: object
      description: Has either `sql` or `name`.
      additionalProperties: false
      properties:
        sql: {type: string}
        name: {type: string, description: Names a query of the declaration.}
        parameters:
          anyOf:
            - {type: array}
            - {$ref: '#/components/schemas/JsonObject'}
          description: >-
            An array for `?`, or an object for `:name`. An array of single values is bound as JSON
            text.
        texts:
          anyOf:
            - {type: array}
            - {$ref: '#/components/schemas/JsonObject'}
          description: >-
            Like `parameters`, with a string for each parameter that may also be meant as that text.
            After `=` or `<>`, and in a list of `IN`, the parameter then stands for both values.
    Rows:
      type: object
      required: [columns, rows]
      properties:
        columns: {$ref: '#/components/schemas/Names'}
        rows: {type: array, items: {type: array}}
    Declaration:
      type: object
      required: [tables, queries]
      properties:
        tables:
          type: object
          description: The columns of each table.
          additionalProperties: {$ref: '#/components/schemas/Names'}
        queries:
          type: object
          description: The SQL of each named query.
          additionalProperties: {type: string}
        warnings: {$ref: '#/components/schemas/Names'}

    FilePage:
      type: object
      required: [files, next]
      properties:
        files: {type: object, additionalProperties: {$ref: '#/components/schemas/FileState'}}
        next: {$ref: '#/components/schemas/Next'}

    Stage: {type: string, enum: [receiving, merging, moving, interrupted, paused]}
    # `make calls` writes this from calls/features/.
    Delivery:
      description: "How one keyspace stands with its hubs."
      type: object
      required: [keyspace, state, loaded, connected, access, progress, waiting, cause, reason, remedy]
      properties:
        keyspace: {"type": "string"}
        state: {"type": "string", "enum": ["refused", "unavailable", "offline", "loading", "sending", "synced"], "description": "`refused` and `unavailable` have a `cause`."}
        loaded: {"type": "boolean", "description": "Whether the first sync has come. It stays true offline."}
        connected: {"type": "boolean"}
        access: {"type": ["string", "null"], "enum": ["none", "read", "write", "carry", null], "description": "What a hub allowed last, if one has answered."}
        progress: {"oneOf": [{"$ref": "#/components/schemas/Progress"}, {"type": "null"}]}
        waiting: {"type": "integer", "description": "The own changes that no hub is known to have, or that a hub lost."}
        cause: {"type": ["string", "null"]}
        reason: {"type": ["string", "null"], "description": "The cause in words. For `forbidden`, it names the key and the rule."}
        remedy: {"type": ["string", "null"], "description": "What the user or the operator can do."}
    EditRow:
      description: "What one update did to one document. Each side has only the members that changed."
      type: object
      required: [key, old, new]
      properties:
        key: {"type": "string"}
        old: {"type": ["object", "null"], "additionalProperties": true, "description": "There is none for an insert."}
        new: {"type": ["object", "null"], "additionalProperties": true, "description": "There is none for a delete. An erased member is null."}
    FileState:
      description: "How one file stands."
      type: object
      required: [keyspace, reference, state, obstacle, message, size, bytes_done, copies, readable, pinned]
      properties:
        keyspace: {"type": "string"}
        reference: {"type": "string"}
        state: {"type": "string", "enum": ["unsent", "here", "fetching", "elsewhere", "missing", "refused"]}
        obstacle: {"type": ["string", "null"]}
        message: {"type": ["string", "null"], "description": "The obstacle in words, with its remedy."}
        size: {"type": "integer"}
        bytes_done: {"type": "integer", "description": "How far the upload or the download is, up to `size`."}
        copies: {"type": "integer", "description": "How many hubs are known to have a file that is here."}
        readable: {"type": "boolean", "description": "Whether the bytes are here."}
        pinned: {"type": "boolean"}
    Grant:
      description: "A role of this device's user."
      type: object
      required: [keyspace, role, access, manages]
      properties:
        keyspace: {"type": "string"}
        role: {"type": "string"}
        access: {"type": "string", "enum": ["none", "read", "write", "carry"]}
        manages: {"type": "boolean", "description": "Whether the role may invite, and change the roles of others."}
    Grantee:
      description: "A user who has or had a role in a keyspace."
      type: object
      required: [user, role, writes_as]
      properties:
        user: {"type": "string"}
        role: {"type": ["string", "null"], "description": "There is none after a removal."}
        writes_as: {"type": "string", "description": "Begins the user's `writer` in events, conflicts and writes."}
    Grantees:
      description: "The users of a keyspace, sorted by name."
      type: object
      required: [members, former]
      properties:
        members: {"type": "array", "items": {"$ref": "#/components/schemas/Grantee"}}
        former: {"type": "array", "items": {"$ref": "#/components/schemas/Grantee"}, "description": "Removed users, and writers without a role."}
    Invitation:
      description: "A new invitation."
      type: object
      required: [code, expires_ms]
      properties:
        code: {"type": "string", "description": "Hubs keep only its hash, so they can't show it again."}
        expires_ms: {"type": "integer", "description": "In milliseconds since 1970."}
    LastCopy:
      description: "Data of one keyspace that no other replica is proven to keep."
      type: object
      required: [keyspace, cause, reason, remedy]
      properties:
        keyspace: {"type": "string"}
        cause: {"type": "string"}
        reason: {"type": "string", "description": "What would be lost, for people. It may change."}
        remedy: {"type": "string", "description": "What to do, for people. It may change."}
    NodeInfo:
      description: "A node that is connected to the cluster."
      type: object
      required: [store, name, address, hub, tags]
      properties:
        store: {"type": "string", "description": "The id of its store."}
        name: {"type": "string", "description": "The name that it has proved, or an empty text."}
        address: {"type": "string", "description": "Where peers can dial it, or an empty text."}
        hub: {"type": "string", "description": "The store of a device's hub. It is empty for a hub."}
        tags: {"type": "object", "additionalProperties": true, "description": "What it announces, as strings by their names."}
    OpenInvitation:
      description: "An invitation that can still be accepted."
      type: object
      required: [id, role, maker, expires_ms]
      properties:
        id: {"type": "string", "description": "Can revoke the invitation, but not accept it."}
        role: {"type": "string"}
        maker: {"type": ["string", "null"], "description": "The inviting user. There is none for an operator."}
        expires_ms: {"type": "integer", "description": "In milliseconds since 1970."}
    OpenInvitations:
      description: "The open invitations of a keyspace, sorted by their end."
      type: object
      required: [invitations]
      properties:
        invitations: {"type": "array", "items": {"$ref": "#/components/schemas/OpenInvitation"}}
    Progress:
      description: "How much of a hub's state has arrived."
      type: object
      required: [stage, bytes, share, problem]
      properties:
        stage: {"type": "string", "enum": ["receiving", "merging", "moving", "interrupted", "paused"]}
        bytes: {"type": "integer"}
        share: {"type": ["number", "null"], "description": "Runs from 0 to 1, if it is known."}
        problem: {"type": ["string", "null"]}
    RefusedWork:
      description: "Changes of a device that this hub doesn't take."
      type: object
      required: [device, store, keyspace, cause, reason, remedy]
      properties:
        device: {"type": "string"}
        store: {"type": "string"}
        keyspace: {"type": ["string", "null"], "description": "There is none if the hub doesn't let the device in at all."}
        cause: {"type": "string"}
        reason: {"type": "string"}
        remedy: {"type": "string"}
    Rejection:
      description: "An update that the judge has refused, and undone."
      type: object
      required: [id, code, reason, at, key, version, by, rows]
      properties:
        id: {"type": "string", "description": "Dismisses the rejection."}
        code: {"type": "string", "description": "A SQLSTATE, or `denied`, `gone`, `changed`, `invalid` or `timeout`."}
        reason: {"type": "string"}
        at: {"type": "string", "description": "When it was rejected, in ISO 8601."}
        key: {"type": "string", "description": "Identifies the edit."}
        version: {"type": "string", "description": "What the wait for the verdict takes."}
        by: {"type": "string", "description": "The name that the writer claims, such as `user:ada`, or an empty text."}
        rows: {"type": "array", "items": {"$ref": "#/components/schemas/EditRow"}}
    RoleChange:
      description: "A user's role after a change."
      type: object
      required: [keyspace, user, role]
      properties:
        keyspace: {"type": "string"}
        user: {"type": "string"}
        role: {"type": ["string", "null"], "description": "There is none after a removal."}
    SetAside:
      description: "Unsent changes that rules forbid, or that waited when the device gave up a keyspace."
      type: object
      required: [id, keyspace, time, cause, reason, values, restorable, uncertain, arrived]
      properties:
        id: {"type": "integer"}
        keyspace: {"type": "string"}
        time: {"$ref": "#/components/schemas/Time", "description": "When it was set aside."}
        cause: {"type": ["string", "null"], "description": "There is none if no hub had refused the changes."}
        reason: {"type": "string"}
        values: {"type": "object", "additionalProperties": true, "description": "The keys that the changes touched, with their values. A removed key has none."}
        restorable: {"type": "boolean", "description": "Whether a restore can repeat the changes. Else there are only values."}
        uncertain: {"type": "boolean", "description": "Whether some changes were sent, and may still take effect."}
        arrived: {"type": "boolean", "description": "Whether the changes that were sent have taken effect."}
        files: {"type": "array", "items": {"type": "string"}, "description": "The references of the files that no hub had."}
        lost_by_hub: {"type": ["boolean", "null"], "description": "True if this is no unsent work, but what a restored hub has lost."}
    SyncProblem:
      description: "Something that won't get better unless the user or an operator acts."
      type: object
      required: [kind, keyspace, cause, reason, remedy]
      properties:
        kind: {"type": "string"}
        keyspace: {"type": ["string", "null"], "description": "There is none if it concerns the whole device."}
        cause: {"type": ["string", "null"], "description": "There is none for `files` and `set_aside`."}
        reason: {"type": "string", "description": "What is wrong, for people. It may change."}
        remedy: {"type": "string", "description": "What to do, for people. It may change."}
    SyncSummary:
      description: "What an app shows about all keyspaces of a device."
      type: object
      required: [safe, current, current_at, problems]
      properties:
        safe: {"type": "boolean", "description": "Whether hubs have all changes and files, and nothing is set aside."}
        current: {"type": "boolean", "description": "Whether the device is connected, and has its hubs' data and its roles."}
        current_at: {"oneOf": [{"$ref": "#/components/schemas/Time"}, {"type": "null"}], "description": "When it was last current, if ever."}
        problems: {"type": "array", "items": {"$ref": "#/components/schemas/SyncProblem"}, "description": "It is empty if nobody must act."}
    UserDeletion:
      description: "What the deletion of a user does to the user's keyspaces."
      type: object
      required: [deleted, left, needs_owner]
      properties:
        deleted: {"type": "array", "items": {"type": "string"}, "description": "No other user has a role or changes in these."}
        left: {"type": "array", "items": {"type": "string"}, "description": "The other users keep these."}
        needs_owner: {"type": "array", "items": {"type": "string"}, "description": "Other users have roles in these, but none may manage."}
    WaitingEdit:
      description: "An update of any writer that the judge hasn't answered yet."
      type: object
      required: [key, version, by, rows]
      properties:
        key: {"type": "string", "description": "Identifies the edit."}
        version: {"type": "string", "description": "What the wait for the verdict takes."}
        by: {"type": "string", "description": "The name that the writer claims, such as `user:ada`, or an empty text."}
        rows: {"type": "array", "items": {"$ref": "#/components/schemas/EditRow"}}
    # The end of what `make calls` writes.

    Status:
      type: object
      required: [cluster, address, ready, equal, summary, store, findings]
      properties:
        cluster: {type: string}
        address: {type: string}
        ready: {type: boolean}
        data:
          enum: [cluster, own, none]
          description: Before its first sync, a new daemon has `none`, or `own` once it has taken a write.
        equal: {type: boolean, description: Whether all peers have the same data as this daemon.}
        healthy: {type: boolean, description: Whether no finding is a warning or an error.}
        checks:
          type: array
          items:
            type: object
            required: [name, claim, ok]
            properties:
              name: {type: string}
              claim: {type: string}
              ok: {type: boolean}
              checked_ms: {type: integer, description: The age of the evidence. Absent before the first.}
        summary: {type: string}
        mark_reached:
          type: boolean
          description: >-
            Whether the daemon and its peers have exchanged what they had at the first request with
            this `mark`.
        mark_cause: {type: string, description: "Why the mark isn't reached. A limited caller gets none."}
        caller:
          type: [object, 'null']
          properties: {name: {type: string}, writes_as: {type: string}}
        store: {$ref: '#/components/schemas/Store'}
        findings: {type: array, items: {$ref: '#/components/schemas/Finding'}}
        findings_total: {type: integer}
        keyspaces: {type: array, items: {$ref: '#/components/schemas/Keyspace'}}
        keyspaces_total: {type: integer}
        peers: {type: array, items: {$ref: '#/components/schemas/Peer'}}
        peers_total: {type: integer}
        devices_total: {type: integer}
        fleet:
          type: object
          description: Only in a cluster with relays. Callers with limits don't get it.
          required: [hubs, is_relay, relays]
          properties:
            hubs: {type: integer, description: "How many hubs are connected, with or without a link."}
            is_relay: {type: boolean}
            relays: {type: array, items: {type: string}, description: Their addresses.}
        unheld:
          description: Up to 100 keyspaces without a hub.
          $ref: '#/components/schemas/Names'
        unheld_total: {type: integer}
        passes:
          type: array
          description: Up to 100 keyspaces that receive a peer's state.
          items:
            type: object
            required: [keyspace, stage, bytes, bytes_per_second, text]
            properties:
              keyspace: {type: string}
              stage: {$ref: '#/components/schemas/Stage'}
              bytes: {type: integer}
              bytes_per_second: {type: number}
              share: {type: number, minimum: 0, maximum: 1}
              retry_ms: {type: integer}
              text: {type: string}
        passes_total: {type: integer}
        set_aside:
          type: integer
          description: How many items of changes are set aside. Callers with limits don't get it.
        agreed:
          type: array
          description: The voters of up to 100 agreed keyspaces.
          items:
            type: object
            required: [keyspace, can_decide, is_voter, founded_twice, voters]
            properties:
              keyspace: {type: string}
              can_decide: {type: boolean}
              is_voter: {type: boolean}
              founded_twice: {type: boolean}
              voters:
                type: array
                items:
                  type: object
                  properties:
                    id: {type: string}
                    store: {type: string}
                    state: {type: string, enum: [connected, away, silent, unknown]}
        bridges:
          type: array
          description: The state of each bridge.
          items: {$ref: '#/components/schemas/JsonObject'}
        files:
          type: object
          additionalProperties: true
          description: The counts and transfers of attached files.
        rules: {type: object, additionalProperties: true, description: The write rules in use.}
        grants: {type: object, additionalProperties: true, description: The state of the grants.}
        trends:
          type: object
          description: The last 300 ticks.
          properties:
            interval_ms: {type: integer}
            writes_per_second: {type: array, items: {type: number}}
            lag_ms: {type: array, items: {type: integer}}
    Store:
      type: object
      description: >-
        The status has `id` and `free_bytes`, and a scrub counts the files. A user sees only `id`.
      properties:
        id: {type: string}
        bytes: {type: integer}
        free_bytes: {type: integer}
        scrubs: {type: integer}
        repaired_pages: {type: integer}
        damaged_pages: {type: integer}
        quarantined: {type: integer}
        unsound: {type: integer, description: Keyspaces that don't match their digests.}
        lost_commits: {type: boolean}
        origin: {$ref: '#/components/schemas/Origin'}
        rebuilds: {type: integer}
        damage:
          type: object
          description: The damaged places that a scrub has found, and the first of them.
          properties:
            count: {type: integer}
            first:
              type: array
              items:
                type: object
                properties:
                  keyspace: {type: string}
                  key: {type: string}
                  last: {type: string, description: All documents after `key` are lost up to this one.}
        removed: {type: boolean, description: A file of the open store was removed or replaced.}
        format: {type: integer, description: "The format of the file, or 0 without one."}
        migrated_percent: {type: integer}
        files: {type: integer}
        files_damaged: {type: integer}
        files_missing: {type: integer}
        files_awaited: {type: integer, description: "Those of `files_missing` that their writers haven't sent yet."}
    Finding:
      type: object
      description: Something that an operator should know. A notice also has `time` and `keyspace`.
      required: [level, what, advice]
      properties:
        level: {type: string, enum: [debug, info, warning, error]}
        code: {type: string, description: "Only in the status. docs/operate/findings.md lists the codes."}
        subject: {type: string, description: "A peer, a member, a keyspace or a bridge, or empty."}
        what: {type: string}
        advice: {type: string}
        time: {$ref: '#/components/schemas/Time'}
        keyspace: {type: string}
    Keyspace:
      type: object
      required: [name]
      properties:
        name: {type: string}
        keys: {type: integer}
        more_keys: {type: boolean, description: Says that a limit or damage stopped the count at `keys`.}
        digest: {type: string, description: Equal copies have equal digests.}
        trouble:
          type: object
          properties:
            state: {type: string}
            peers: {type: integer}
            lacks: {type: integer}
            since_ms: {type: integer}
    Standing: {type: string, enum: [absent, equal, comparing, behind, refused, away]}
    Peer:
      type: object
      required: [peer, address, store, role, state, encrypted, queued_bytes, last_error]
      properties:
        peer: {type: string}
        address: {type: string}
        store: {type: string}
        role: {type: string, enum: [hub, reserve hub, device]}
        state: {$ref: '#/components/schemas/Standing'}
        digest: {type: string}
        lacks: {type: integer, description: How many changes the peer lacks.}
        since_ms: {type: integer}
        synced_ms: {type: integer}
        stalled: {type: string, description: Why the peer is neither equal nor advancing.}
        encrypted: {type: boolean}
        by_websocket:
          type: boolean
          description: >-
            The peer is a device on a WebSocket. `encrypted` then says only that it has logged in,
            because the HTTP server or a proxy decides about TLS.
        queued_bytes: {type: integer}
        last_error: {type: string}
        prefixes: {$ref: '#/components/schemas/Names'}
        keyspaces:
          type: array
          description: In the status, how the peer stands in each of the `keyspaces` there.
          items:
            type: object
            required: [state]
            properties:
              state: {$ref: '#/components/schemas/Standing'}
              digest: {type: string}
              lacks: {type: integer}
              since_ms: {type: integer}
