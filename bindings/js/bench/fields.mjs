// The fields of the large map: 16 characters for a name, and 32 for a value.
export const fieldCount = 100_000;
export const fields = Array.from({ length: fieldCount }, (_, i) =>
  ((i * 2654435761) >>> 0).toString(16).padStart(16, '0'),
);
export const values = fields.map((field) => field + field);

/** Returns whether `get` finds the values of some fields. */
export const hasFields = (get) => [0, 50_000, fieldCount - 1].every((i) => get(fields[i]) === values[i]);
