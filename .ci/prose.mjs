// Checks README, docs/ and the other pages with Harper (https://writewithharper.com), which runs offline.
// Usage: node .ci/prose.mjs DIRECTORY-WITH-HARPER; exit code 1 if it finds something.
import { webcrypto } from 'node:crypto';
import { readFileSync, readdirSync } from 'node:fs';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';

// Harper needs this global, which Debian 12's Node.js 18 lacks.
globalThis.crypto ??= webcrypto;

const harper = file => import(pathToFileURL(resolve(process.argv[2], 'node_modules/harper.js/dist', file)));
const { LocalLinter, Dialect } = await harper('index.js');
const { binary } = await harper('binary.js');

// Rules that are right about technical pages. A sentence is long from 40 words on.
const rules = [
  'AllowTo', 'AnA', 'AndAlso', 'CapitalizePersonalPronouns', 'CriteriaPhenomena', 'Discuss', 'DoubleModal',
  'ExceptOf', 'HaveNegNoAny', 'InflectedVerbAfterTo', 'ItsContraction', 'ItsPossessive', 'LongSentences',
  'ModalOf', 'MoreBetter', 'PronounVerbAgreement', 'RepeatedWords', 'TheAnother', 'TheMy', 'ThenThan',
  'ToTwoToo', 'UnclosedQuotes', 'Without', 'WrongApostrophe',
];

const linter = new LocalLinter({ binary, dialect: Dialect.British });
const known = await linter.getLintConfig();
await linter.setLintConfig(Object.fromEntries(Object.keys(known).map(rule => [rule, rules.includes(rule)])));

// Made from the code.
const generated = ['reference/command.md', 'reference/configuration.md'];
const pages = readdirSync('docs', { recursive: true })
  .filter(page => page.endsWith('.md') && !generated.includes(page))
  .sort();
let found = 0;
for (const page of ['README.md', 'CONTRIBUTING.md', ...pages.map(name => `docs/${name}`)]) {
  const text = readFileSync(page, 'utf8');
  for (const lint of await linter.lint(text, { language: 'markdown' })) {
    const line = [...text].slice(0, lint.span().start).filter(c => c === '\n').length + 1;
    console.log(`${page}:${line}: ${lint.message()} (${lint.get_problem_text().replace(/\s+/g, ' ').slice(0, 80)})`);
    found++;
  }
}
process.exitCode = found === 0 ? 0 : 1;
