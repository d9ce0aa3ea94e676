import { expect, test } from "vitest";
import { describeEntity } from "../src/sql/entities";
import { identifier } from "../src/sql/keywords";
import { linesOf, relationsOf } from "../src/sql/relations";
import { findAxes, readable, toCsv, toSeries } from "../src/sql/results";
import { isQuery, paddingOf, splitScript } from "../src/sql/script";

test("a script is split outside strings, names and comments", () => {
    const script = "\ufeff-- a;\r\nselect 'it''s;', `a;` /* ; */ from t;;\n  show topics -- ;";
    const statements = splitScript(script);
    expect(statements.map(({ code }) => code)).toEqual(["SELECT '' , '' FROM T", "SHOW TOPICS"]);
    expect(paddingOf(script, statements[1]!.offset)).toBe("\n\n  ");
});

test("CSV keeps formulas as text and negative numbers as numbers", () => {
    const columns = [{ name: "=A", type: "STRING" }, { name: "N", type: "BIGINT" }];
    expect(toCsv({ columns, rows: [{ id: 1, cells: [' +"1"', "-2"] }, { id: 2, cells: ["", null] }] }))
        .toBe(`"'=A","N"\r\n"' +""1""",-2\r\n"",\r\n`);
});

test("a chart has the latest value of each key and window", () => {
    const columns = ["ID", "WS", "N"].map((name) => ({ name, type: "BIGINT" }));
    const [query] = splitScript("select id, windowstart as ws, count(*) n from s window tumbling (size 1 second) group by id emit changes");
    const rows = ["7 2000 1", "7 1000 1", "8 1000 5", "7 2000 2"].map((text, id) => ({ id, cells: text.split(" ") }));
    expect(toSeries(rows, findAxes(columns, query!.code)!, 2)).toEqual({ names: ["7", "8"], data: [[1, 2], [1, 2], [5, null]], total: 2 });
    expect(findAxes(columns, "SELECT * FROM S")).toBeNull();
});

test("standard SQL's statements are queries", () => {
    const queries = "with a as (select 1) from a; from t; values (1); (select 1); pivot t on a; unpivot t on a; summarize t";
    expect(splitScript(queries).map(isQuery)).toEqual(Array(7).fill(true));
    expect(splitScript("insert into t values (1); explain from t; fromage; show topics").some(isQuery)).toBe(false);
});

test.each([
    ["BIGINT", true, "1700000000123", "2023-11-14T22:13:20.123"],
    ["BIGINT", true, "-1", "-1"],
    ["BIGINT", false, "1700000000123", "1700000000123"],
    ["DOUBLE", false, "-1.2345678E7", "-12345678.0"],
    ["DOUBLE", false, "1.23456789012E10", "12345678901.2"],
    ["DOUBLE", false, "1.0E-7", "0.0000001"],
    ["STRING", false, "1.0E7", "1.0E7"],
    ["MAP<STRING, DOUBLE>", false, '{"\\"1.0E7":2.5E10}', '{"\\"1.0E7":25000000000.0}'],
])("a %s cell is readable (time: %s): %s", (type, isTime, text, expected) =>
    expect(readable(text, { name: "", type, isTime })).toBe(expected));

test("names are quoted where a dialect needs it", () => {
    expect(["CITY", "city", "ORDER", "TO", 'A"B', "1ST"].map(identifier)).toEqual(["CITY", '"city"', '"ORDER"', '"TO"', '"A""B"', '"1ST"']);
    const sources = [{ name: "ORDERS", type: "STREAM", columns: [] }];
    expect(relationsOf({ keywords: [], functions: [], sources, topics: ["ORDERS", "_audit", "a.b", "orders", "trips"] })
        .map(({ sql }) => sql)).toEqual(["ORDERS", '"a.b"', '"orders"', "trips", "_audit"]);
});

test("a search finds names, and the columns that are known", () => {
    const columns = [{ name: "CITY", type: "STRING" }, { name: "N", type: "BIGINT" }];
    const relations = relationsOf({ keywords: [], functions: [], sources: [{ name: "S", type: "TABLE", columns }], topics: ["city", "t"] });
    const find = (search: string, open: string[] = []) =>
        linesOf(relations, search, new Map(open.map((id) => [id, true])), new Map([["topic t", columns]]))
            .map(({ relation, column }) => (column ?? relation).name).join(" ");
    expect([find(""), find("", ["topic t"]), find("cit")]).toEqual(["S city t", "S city t CITY N", "S CITY city t CITY"]);
});

test("EXPLAIN shows the engine", () =>
    expect(describeEntity({ "@type": "queryDescription", queryDescription: { engine: "DuckDB" } }).text).toContain("engine: DuckDB"));
