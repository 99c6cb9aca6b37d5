// SPDX-License-Identifier: Apache-2.0
// The description of the C interface. Only native needs it.
'use strict';
const fs = require('fs');

// A package has its own file, from its script "prepare". The others are of the development package.
const places = [`${__dirname}/api.json`, '/usr/local/share/blixard/api.json', '/usr/share/blixard/api.json'];
const source = process.env.BLIXARD_API_JSON ?? places.find(fs.existsSync);
if (source === undefined) {
  throw new Error(`blixard: api.json is not at ${places.join(' or ')}; ` +
    'let npm run the script "prepare" of this package, or set BLIXARD_API_JSON');
}
const api = JSON.parse(fs.readFileSync(source, 'utf8'));
const constants = Object.fromEntries(
  [...api.constants, ...api.enums.flatMap((item) => item.values)].map((c) => [c.name, c.value]));

module.exports = {api, constants};
