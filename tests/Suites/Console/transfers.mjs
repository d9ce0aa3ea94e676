import { Buffer } from "node:buffer";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { barriers, open } from "./browser.mjs";
import { root } from "./cluster.mjs";

/** The next page of records is appended to the first. */
export async function paging({ browser, base, check }) {
    const { page, complaints, close } = await open(browser, base);
    await page.goto("/topics/orders/messages?limit=5");
    await page.getByRole("button", { name: "Load older" }).click();
    await page.getByRole("table", { name: "Records" }).locator("tbody tr").nth(9).waitFor();
    check("older records are loaded", complaints.length === 0, complaints.join("; "));
    await close();
}

/** Creates two topics with a custom setting, then imports, searches, exports, copies and resends records. */
export async function transfers({ browser, base, check, get }) {
    const { page, complaints, close } = await open(browser, base);
    const dialog = page.getByRole("dialog");
    const rows = page.getByRole("table", { name: "Records" }).locator("tbody tr");
    const click = (name) => page.getByRole("button", { name, exact: true }).click();
    const submit = async (name) => {
        complaints.push(...await barriers(page));
        await page.screenshot({ path: join(root, `artifacts/console/dialog-${name}.png`) });
        await dialog.getByRole("button", { name, exact: true }).click();
        await dialog.waitFor({ state: "detached" });
    };
    const exported = async (scope, format) => {
        await click("Export");
        await dialog.getByRole("combobox", { name: "Records" }).selectOption(scope);
        await dialog.getByLabel("File format").selectOption(format);
        const [download] = await Promise.all([page.waitForEvent("download"), submit("Export")]);
        return readFileSync(await download.path(), "utf8");
    };

    for (const name of ["refunds", "returns"]) {
        await page.goto("/topics");
        await click("Create a topic");
        await dialog.getByRole("textbox", { name: "Name" }).fill(name);
        await dialog.getByLabel("Partitions").fill("1");
        await dialog.getByLabel("Replication factor").fill("3");
        await click("Add a setting");
        await dialog.getByLabel("Setting 1 name").fill("max.message.bytes");
        await dialog.getByLabel("Setting 1 value").fill("2000000");
        await submit("Create");
    }

    const configs = await get("/configs?type=topic&name=returns");
    check("a new topic accepts any setting", configs.some(({ name, value }) => name === "max.message.bytes" && value === "2000000"));

    await page.goto("/topics/returns/messages");
    await click("Import");
    const buffer = Buffer.from("key;value\r\na;=Porto\r\nb;Graz\r\nporto;c\r\n");
    await dialog.getByLabel("File").setInputFiles({ name: "returns.csv", mimeType: "text/csv", buffer });
    await submit("Import");
    await rows.nth(2).waitFor();
    await page.getByRole("textbox", { name: "Filter" }).fill("porto");
    await page.getByText("press Enter to apply").waitFor();
    await page.keyboard.press("Enter");
    await page.getByText("2 records of 3 scanned").waitFor();

    const csv = await exported("listed", "csv");
    check("search results export as CSV with formulas as text", csv.includes(`"'=Porto"`) && !csv.includes("Graz"), csv);
    const values = (await exported("all", "jsonl")).trim().split("\n").map((line) => JSON.parse(line).value);
    check("search results export as JSON Lines", values.join() === "=Porto,c", values.join());

    await click("Copy to topic");
    await dialog.getByLabel("Destination topic").fill("refunds");
    await submit("Copy");
    const keys = (await get("/topics/refunds/messages")).records.map((record) => record.key.text);
    check("search results are copied to another topic", keys.join() === "a,porto", keys.join());

    await rows.getByText("=Porto").click();
    await click("Resend");
    await submit("Resend");
    await rows.getByText("=Porto").nth(1).waitFor();

    await page.goto("/topics/refunds/messages");
    await click("Import");
    const sheet = Buffer.from("Refunds in May\r\nOrder;<b>City</b>;Total\r\n1001;Zürich;12,50\r\n1002\r\n1003;Graz;7\r\n");
    await dialog.getByLabel("File").setInputFiles({ name: "refunds.csv", mimeType: "text/csv", buffer: sheet });
    await dialog.getByText("Line 4: The row has 1 cell").waitFor();
    const columns = (await dialog.getByRole("region", { name: "Columns" }).locator("td").allInnerTexts()).join();
    check("a spreadsheet's columns and types are previewed", columns === "Order,integer,<b>City</b>,string,Total,number", columns);
    await dialog.getByLabel("Key column").selectOption("Order");
    await dialog.getByLabel("Register a JSON Schema").check();
    await dialog.getByLabel("Skip bad rows").check();
    await submit("Import");
    const imported = (await get("/topics/refunds/messages")).records.find((record) => record.key.text === "1001")?.value;
    const isTyped = Boolean(imported?.schema) && JSON.parse(imported.text).Total === 12.5;
    check("a spreadsheet's rows become records with keys and a schema", isTyped, JSON.stringify(imported));
    check("a record is resent, and all dialogs are accessible", complaints.length === 0, complaints.join("; "));
    await close();
}

/** A group that has committed one of six partitions lags in the other five too. */
export async function uncommitted({ browser, base, cluster, check }) {
    cluster.run("", "groups", "--reset-offsets", "--group", "archive", "--topic", "orders:0", "--to-earliest", "--execute");
    const { page, close } = await open(browser, base);
    await page.goto("/groups/archive");
    await page.getByText("5 uncommitted partitions").waitFor();
    const lags = await page.getByRole("table", { name: "Offsets" }).locator("tr:has(.tag) td:nth-child(5)").allInnerTexts();
    check("a group shows the lag of uncommitted partitions", lags.length === 5 && lags.every((lag) => /^[1-9]/.test(lag)), lags.join(" "));
    await close();
}
