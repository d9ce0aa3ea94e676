import { expect, test } from "vitest";
import { findAxes, toCsv, toSeries } from "../src/sql/results";
import { paddingOf, splitScript } from "../src/sql/script";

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
