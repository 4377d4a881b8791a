// ESLint's rules for the player, its tests and the JavaScript starter. Make player-lint runs ESLint
// at the top of the repository, so the patterns are relative to it.

import js from '@eslint/js';
import globals from 'globals';

// Text from nodes must never be parsed as markup.
const markupProperties = ['innerHTML', 'outerHTML', 'insertAdjacentHTML', 'setHTMLUnsafe', 'write'];

export default [
  js.configs.recommended,
  {
    languageOptions: { globals: globals.browser },
    rules: {
      eqeqeq: 'error',
      'max-len': ['error', 100],
      'no-eval': 'error',
      'no-restricted-properties': ['error', ...markupProperties.map((property) => ({ property }))],
      'no-shadow': 'error',
      'no-var': 'error',
      'prefer-const': 'error',
    },
  },
  { files: ['scripts/tools/player/*.js'], languageOptions: { globals: globals.node } },
  {
    files: ['internal/bench/raft/starter/sources/javascript/*.mjs'],
    languageOptions: { globals: globals.node },
    rules: {
      'no-restricted-properties': 'off', // the starter has no markup, and writes to stdout
      'no-redeclare': ['error', { builtinGlobals: false }], // Node is a global only in browsers
      'no-unused-vars': ['error', { args: 'none' }], // the handlers are empty
    },
  },
];
