// The rules of the package, for the example's sources.
import rules from '../../bindings/js/eslint.config.js';

export default [
  ...rules.map((part) =>
    part.files?.flat().includes('src/**/*.ts') ? { ...part, files: ['**/*.{ts,tsx,mts}'] } : part,
  ),
  { languageOptions: { parserOptions: { tsconfigRootDir: import.meta.dirname } } },
];
