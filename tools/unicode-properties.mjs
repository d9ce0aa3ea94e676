// Regenerates the table of the Unicode properties that JSON Schema patterns can name. It keeps the table's header.
// The input is the Unicode Character Database, as Babel's packages have it for ECMA-262:
//
//     npm install --prefix artifacts/unicode regenerate-unicode-properties@10.2.2 \
//         unicode-property-aliases-ecmascript@2.2.0 unicode-property-value-aliases-ecmascript@2.2.1
//     node tools/unicode-properties.mjs artifacts/unicode
import { readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { resolve } from "node:path";

const table = new URL("../src/Common/ActorBroker.Schemas/UnicodeProperties.txt", import.meta.url);
const load = createRequire(resolve(process.argv[2], "package.json"));
const properties = load("regenerate-unicode-properties");
const valueAliases = load("unicode-property-value-aliases-ecmascript");
const kinds = [
    ["Binary_Property", "", load("unicode-property-aliases-ecmascript")],
    ["General_Category", "gc=", valueAliases.get("General_Category")],
    ["Script", "sc=", valueAliases.get("Script")],
    ["Script_Extensions", "scx=", valueAliases.get("Script_Extensions")],
];

function runsOf(points) {
    const edges = points.flatMap((point, i) => [
        ...(points[i - 1] === point - 1 ? [] : [point]),
        ...(points[i + 1] === point + 1 ? [] : [point + 1]),
    ]);
    return edges.map((edge, i) => (edge - (edges[i - 1] ?? 0)).toString(16)).join(" ");
}

// Properties with the same members share a line.
const namesByRuns = new Map();
for (const [kind, prefix, aliases] of kinds) {
    for (const name of properties.get(kind)) {
        const runs = runsOf(load(`regenerate-unicode-properties/${kind}/${name}.js`).characters.toArray());
        const names = new Set([name, ...[...aliases.keys()].filter((alias) => aliases.get(alias) === name)]);
        namesByRuns.set(runs, [...(namesByRuns.get(runs) ?? []), ...[...names].map((one) => prefix + one)]);
    }
}

const header = readFileSync(table, "utf8").split("\n").filter((line) => line.startsWith("#"));
writeFileSync(table, [...header, ...[...namesByRuns].map(([runs, names]) => `${names.join(" ")};${runs}`), ""].join("\n"));
