import { join } from "node:path";
import { barriers, open } from "./browser.mjs";
import { root } from "./cluster.mjs";

const shipment = (...added) =>
    JSON.stringify({ type: "record", name: "Shipment", doc: "<b>A parcel</b>", fields: [{ name: "city", type: "string" }, ...added] });

/** Registers and evolves a schema, produces and filters a record with it, and deletes another subject. */
export async function schemas({ browser, base, cluster, check, eventually, get }) {
    const { page, complaints, close } = await open(browser, base);
    const dialog = page.getByRole("dialog");
    const click = (name, within = page) => within.getByRole("button", { name, exact: true }).click();
    const inspect = async (name) => {
        complaints.push(...await barriers(page));
        await page.screenshot({ path: join(root, `artifacts/console/schemas-${name}.png`) });
    };
    const submit = async (name) => {
        await click(name, dialog);
        await dialog.waitFor({ state: "detached" });
    };
    const checkSchema = async (text) => {
        await dialog.getByRole("textbox", { name: "Schema text" }).press("ControlOrMeta+a");
        await page.keyboard.insertText(text);
        await click("Check compatibility");
    };
    const register = async (subject, format, text) => {
        await page.goto("/schemas");
        await click("Register a schema");
        await dialog.getByLabel("Subject").fill(subject);
        await dialog.getByLabel("Format").selectOption(format);
        await checkSchema(text);
        await submit("Register");
    };

    cluster.run("", "topics", "--create", "--topic", "shipments", "--partitions", "1", "--replication-factor", "3");
    await eventually(() => get("/topics/shipments"), () => true);
    await register("shipments-value", "AVRO", shipment());
    await click("New version");
    await checkSchema(shipment({ name: "weight", type: "int" }));
    const violation = await dialog.getByRole("alert").innerText();
    check("an incompatible schema is explained before saving",
        /weight.*default/s.test(violation) && !violation.includes("errorType"), violation);
    await inspect("incompatible");
    await checkSchema(shipment({ name: "weight", type: "int", default: 1 }));
    await submit("Register");
    await page.getByRole("link", { name: "Diff" }).click();
    await page.locator("ins", { hasText: '"weight"' }).waitFor();
    await click("Set compatibility");
    await dialog.getByLabel("Level").selectOption("FULL");
    await submit("Save");
    await page.getByText("compatibility FULL").waitFor();

    await page.getByRole("navigation", { name: "Subject sections" }).getByRole("link", { name: "Topics" }).click();
    await page.getByRole("link", { name: "shipments", exact: true }).click();
    await click("Produce");
    await dialog.getByRole("textbox", { name: "Value" }).fill('{"city": "Porto"}');
    await click("Produce", dialog);
    await dialog.getByText("Written to partition 0").waitFor();
    await inspect("produce");
    const search = "/topics/shipments/messages?filter=value.weight==1";
    await eventually(async () => (await fetch(`${cluster.console(2)}/api/v1${search}`)).json(), ({ records }) => records?.length > 0);
    await page.goto(cluster.console(2) + search);
    await page.getByRole("table", { name: "Records" }).getByText("Porto").click();
    await page.locator(".record .cm-content").waitFor();
    await inspect("record");
    await page.getByRole("link", { name: /^id \d+$/ }).click();
    const source = await page.getByRole("link", { name: "shipments-value" }).innerText();
    check("another node decodes a record and links to its schema", source.endsWith("version 2"), source);

    const file = "shop/part%20.proto";
    await register(file, "PROTOBUF", 'syntax = "proto3"; message Part { string name = 1; }');
    await click("Delete version");
    await submit("Delete");
    await page.getByLabel("Show deleted subjects").check();
    await page.getByRole("link", { name: file }).click();
    await click("Delete subject");
    await dialog.getByRole("textbox").fill(file);
    await inspect("delete");
    await submit("Delete permanently");
    await eventually(() => get("/schemas"), (rows) => rows.every(({ subject }) => subject !== file)
        && rows.some(({ subject }) => subject === "shipments-value"));
    check("the schema pages work without browser errors", complaints.length === 0, complaints.join("; "));
    await close();
}
