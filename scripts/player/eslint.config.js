// ESLint's rules for the player and its tests. Make player-lint runs ESLint at the top of the
// repository, so the patterns are relative to it.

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
  { files: ['scripts/player/*.js'], languageOptions: { globals: globals.node } },
];
