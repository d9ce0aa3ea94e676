import { join } from "node:path";
import { barriers, open, overflow } from "./browser.mjs";
import { root } from "./cluster.mjs";

/** Creates a sink in the form, follows its error to the record, repairs it, and changes its state and offsets. */
export async function connectors({ browser, base, cluster, check, eventually, get }) {
    const { page, complaints, close } = await open(browser, base);
    const name = "notes <b>#1";
    const dialog = page.getByRole("dialog");
    const click = (label, within = page) => within.getByRole("button", { name: label, exact: true }).click();
    const tab = (label) => page.getByRole("navigation", { name: "Connector sections" }).getByRole("link", { name: label }).click();
    const state = (text) => page.locator(".page-title .tag", { hasText: text }).waitFor();
    const field = (setting) => page.locator(`.field [name="${setting}"]`);
    const inspect = async (view) => {
        complaints.push(...await barriers(page), ...await overflow(page) > 0 ? [`${view} is too wide`] : []);
        await page.screenshot({ path: join(root, `artifacts/console/connectors-${view}.png`), fullPage: true });
    };

    cluster.run("", "topics", "--create", "--topic", "notes", "--partitions", "1", "--replication-factor", "3");
    cluster.run('{"n":1}\n<b>not JSON</b>\n{"n":3}\n', "produce", "--topic", "notes");
    await eventually(() => get("/topics/notes"), () => true);
    await page.goto("/connectors");
    await click("New connector");
    await page.getByLabel("Plug-in").selectOption({ label: "FileStreamSinkConnector" });
    for (const [setting, value] of Object.entries({ name, "topics": "notes", "file": "notes.txt", "tasks.max": "many" })) {
        await field(setting).fill(value);
    }

    await field("value.converter").selectOption("org.apache.kafka.connect.json.JsonConverter");
    await field("value.converter.schemas.enable").selectOption("false");
    await click("Create");
    await page.getByRole("alert").getByText("tasks.max:", { exact: true }).waitFor();
    check("the connector form marks an invalid setting", await field("tasks.max").getAttribute("aria-invalid") === "true");
    await inspect("form");
    await field("tasks.max").fill("1");
    await click("Create");
    await page.getByText("Task 0 failed.").waitFor();
    await inspect("status");
    await tab("Errors");
    await page.getByRole("link", { name: "notes, partition 0, offset 1" }).first().click();
    await page.locator(".record").getByText("<b>not JSON</b>").first().waitFor();
    await page.goBack();
    await page.getByRole("list", { name: "Errors" }).waitFor();
    await inspect("errors");

    await click("Edit");
    await page.getByLabel("Find a setting").fill("tolerance");
    await field("errors.tolerance").selectOption("all");
    await click("Save");
    await tab("Offsets");
    await page.getByText('{"kafka_offset":3}').waitFor();
    for (const [action, result] of Object.entries({ Pause: "paused", Resume: "running", Restart: "running", Stop: "stopped" })) {
        await click(action);
        await state(result);
    }

    const beyondDouble = '{"kafka_offset":9007199254740993}';
    await click("Change");
    await dialog.getByRole("textbox").fill(beyondDouble);
    await click("Save", dialog);
    await page.getByRole("table").getByText(beyondDouble).waitFor();
    await click("Reset offsets");
    await click("Reset", dialog);
    await page.getByText("no committed offsets").waitFor();

    await page.route("**/session", async (route) => route.fulfill({ json: { ...await get("/session"), readOnly: true } }), { times: 1 });
    await page.reload();
    await state("stopped");
    check("a read-only session has no connector actions", await page.getByRole("main").getByRole("button").count() === 0);

    await page.goto("/connectors");
    await page.getByRole("link", { name }).waitFor();
    await inspect("list");
    await page.setViewportSize({ width: 390, height: 800 });
    await page.getByRole("link", { name }).click();
    await page.getByRole("table", { name: "Partitions" }).waitFor();
    await inspect("narrow");
    await click("Delete");
    await dialog.getByRole("textbox").fill(name);
    await click("Delete", dialog);
    await page.getByText("There are no connectors yet.").waitFor();

    // A poll can race with the deletion, or with the creation of the worker's topics.
    const errors = complaints.filter((text) => !/(404|503).*\/connect\/connectors\//.test(text));
    check("the connector pages work without browser errors", errors.length === 0, errors.join("; "));
    await close();
}
