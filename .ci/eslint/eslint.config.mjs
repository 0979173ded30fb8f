// The rules for scripts outside the npm package and its example. Paths start at the project's root.
// .ci/install-linters copies this file to where its imports are.
import js from '@eslint/js';
import globals from 'globals';

const inBrowser = ['service/dashboard/**', 'docs/site/**'];

export default [
  js.configs.recommended,
  { files: inBrowser, languageOptions: { globals: globals.browser } },
  { ignores: inBrowser, languageOptions: { globals: globals.nodeBuiltin } },
];
