# Clients that were generated from release 0.4 use this name.
../openapi.yaml:
  no-unused-components:
    - '#/components/schemas/EditRows'
