import { readFileSync } from "node:fs";
import { join } from "node:path";
import { barriers, open, overflow } from "./browser.mjs";
import { root } from "./cluster.mjs";

/** Queries a topic, completes a column, charts a live windowed query, and terminates it from the list of queries. */
export async function sql({ browser, base, cluster, check, eventually, get }) {
    const { page, complaints, close } = await open(browser, base);
    const editor = page.getByRole("textbox", { name: "SQL statements" });
    const click = (name, within = page) => within.getByRole("button", { name, exact: true }).click();
    const type = async (text) => {
        // When Chromium replaces highlighted text itself, it tries to add an inline style, which the page's policy blocks.
        await editor.press("Control+a");
        await editor.press("Backspace");
        await editor.fill(text);
    };
    const run = async (text) => {
        await type(text);
        await editor.press("Control+Enter");
    };
    const inspect = async (view) => {
        complaints.push(...await barriers(page), ...await overflow(page) > 0 ? [`${view} is too wide`] : []);
        await page.screenshot({ path: join(root, `artifacts/console/sql-${view}.png`) });
    };

    const visit = (n) => `{"city":"${n % 3 ? "Oslo" : "<b>Rome</b>"}","id":9007199254740993,"seen":${1.7e12 + n * n * 500}}\n`;
    cluster.run("", "topics", "--create", "--topic", "visits", "--partitions", "1");
    cluster.run(Array.from({ length: 30 }, (_, n) => visit(n)).join(""), "produce", "--topic", "visits");
    await eventually(() => get("/topics/visits"), () => true);
    await page.goto("/queries");
    await page.getByRole("button", { name: "LIMIT 20" }).waitFor();
    await editor.fill("SELECT city, MAX(id) AS id, COUNT(*) AS n FROM visits GROUP BY ci");
    await editor.press("Control+Space");
    await page.getByRole("option", { name: "CITY" }).click();
    await click("Run");
    const rome = await page.getByRole("row", { name: "Rome" }).textContent();
    check("SQL results keep markup as text, and every digit", rome === "<b>Rome</b>900719925474099310", rome);

    await type("SELECT MAX(ROWTIME), SUM(seen) * 1e0,");
    await page.getByRole("searchbox", { name: "Search topics and columns" }).fill("visi");
    await page.keyboard.press("ArrowDown");
    await page.keyboard.press("ArrowRight");
    await page.getByRole("treeitem", { name: "CITY STRING" }).click();
    await page.keyboard.type(" FROM ");
    await page.getByRole("tree").press("ArrowLeft");
    await page.keyboard.press("Enter");
    await page.keyboard.type(" GROUP BY 3");
    await click("Run");
    const oslo = await page.getByRole("row", { name: "Oslo" }).textContent();
    const headings = await page.getByRole("columnheader").allTextContents();
    check("names come from the topic browser, and results are readable",
        headings[0] === "MAX(ROWTIME)" && /^\d{4}-\d\d-\d\dT[\d:.]{12}\d{14}\.0Oslo$/.test(oslo), `${headings} ${oslo}`);
    const [download] = await Promise.all([page.waitForEvent("download"), click("Download Parquet")]);
    const file = readFileSync(await download.path(), "latin1");
    check("a result is downloaded as Parquet", /^PAR1.*Oslo.*PAR1$/s.test(file), download.suggestedFilename());
    await inspect("browser");

    await run("SELECT city AS town FROM visits EMIT CHANGES LIMIT 2;");
    await page.getByRole("columnheader", { name: "TOWN" }).waitFor();
    await page.getByRole("status").getByText("Done · 2 rows").waitFor();
    const [pushed] = await Promise.all([page.waitForEvent("download"), click("Download Parquet")]);
    check("a push query with LIMIT is downloaded as Parquet", /^PAR1.*Oslo.*PAR1$/s.test(readFileSync(await pushed.path(), "latin1")));

    await run("SELECT id / 0 FROM visits LIMIT 1;");
    await page.getByText(/First error: .*Division by zero/).waitFor();
    await page.getByRole("status").getByText(/Done.*1 failed expression/).waitFor();

    await run("DEFINE t = 'visits';\nSELECT citty FROM visits;");
    await page.getByRole("alert").getByText(/Line 2, column 8.*CITY/).waitFor();
    check("an SQL error is marked in the editor", await page.locator(".cm-wrong").textContent() === "citty");

    await run("CREATE STREAM trips (city STRING, seen BIGINT) WITH (KAFKA_TOPIC='${t}', VALUE_FORMAT='JSON', TIMESTAMP='seen');\n"
        + "SELECT city, WINDOWSTART, COUNT(*) AS n FROM trips WINDOW TUMBLING (SIZE 1 MINUTE) GROUP BY city EMIT CHANGES;");
    await page.locator(".plot canvas").waitFor({ timeout: 90_000 });
    await page.locator("figcaption").getByText("Oslo").waitFor();
    await inspect("chart");

    await page.setViewportSize({ width: 390, height: 800 });
    await page.getByRole("link", { name: "Running queries" }).click();
    await page.getByRole("table", { name: "Running queries" }).getByText("running").click();
    await inspect("queries");
    await click("Terminate");
    await click("Terminate", page.getByRole("dialog"));
    await page.getByText("No queries are running.").waitFor();

    // The misspelt column is a 400, and a poll can race with the creation of the command topic.
    const errors = complaints.filter((text) => !/(400|503).*\/sql\//.test(text));
    check("the SQL page works without browser errors", errors.length === 0, errors.join("; "));
    await close();
}
