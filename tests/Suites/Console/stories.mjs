import { open } from "./browser.mjs";
import { hostile } from "./data.mjs";
import { views } from "./views.mjs";

/** Who knows nothing of it finds the way from the overview to a topic with a record in it, and back, by what the page says. */
export async function newcomer({ browser, base, check }) {
    const { page, complaints, close } = await open(browser, base);
    await page.goto("/");
    await page.getByRole("navigation", { name: "Views" }).getByRole("link", { name: "Topics" }).click();
    await page.getByRole("button", { name: "Create a topic" }).click();
    await page.getByRole("textbox", { name: "Name" }).fill("first.steps");
    await page.getByRole("spinbutton", { name: "Partitions" }).fill("2");
    await page.getByRole("button", { name: "Create", exact: true }).click();
    await page.getByRole("heading", { name: "first.steps" }).waitFor();
    await page.getByRole("navigation", { name: "Topic sections" }).getByRole("link", { name: "Messages" }).click();
    await page.getByRole("button", { name: "Produce" }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByRole("textbox", { name: "Key" }).fill("greeting");
    await dialog.getByRole("textbox", { name: "Value" }).fill('{"text":"Hello"}');
    await dialog.getByRole("button", { name: "Produce" }).click();
    await dialog.getByText("Written to partition").waitFor();
    await dialog.getByRole("button", { name: "Close" }).click();
    await page.getByRole("table", { name: "Records" }).getByText("greeting").click();
    await page.getByRole("complementary").getByText('"Hello"').waitFor();
    await page.getByRole("button", { name: "as kcat" }).click();
    const command = await page.evaluate(() => navigator.clipboard.readText());
    check("a record can be copied as a command", /^kcat -b 127\.0\.0\.1:\d+ -C -t first\.steps -p [01] -o 0 -c 1$/.test(command), command);
    const early = complaints.splice(0);
    await page.getByRole("button", { name: "Delete", exact: true }).click();
    await dialog.getByLabel(/Type its name/).fill("first.steps");
    await dialog.getByRole("button", { name: "Delete" }).click();
    await page.getByRole("heading", { name: "Topics" }).waitFor();
    await page.getByRole("link", { name: "first.steps" }).waitFor({ state: "detached" });

    // A poll can race with the deletion.
    const errors = [...early, ...complaints.filter((text) => !/404.*\/topics\/first\.steps/.test(text))];
    check("a newcomer creates, fills, reads and deletes a topic", errors.length === 0, errors.join("; "));
    await close();
}

/** Every record of the topic with strange values is opened, and its value downloaded. */
export async function hostileValues({ browser, base, check }) {
    const { page, complaints, close } = await open(browser, base);
    await page.goto("/topics/strange.values/messages");
    const rows = page.getByRole("table", { name: "Records" }).locator("tbody tr");
    await rows.first().waitFor();
    const count = await rows.count();
    let slowest = 0;
    for (let row = 0; row < count; row++) {
        const started = Date.now();
        await rows.nth(row).click();
        await page.locator(".record h2").waitFor();
        slowest = Math.max(slowest, Date.now() - started);
        if (await page.locator(".record .editor").count() > 0) {
            await page.locator(".record .cm-content").waitFor();
        }
    }

    const struck = await page.evaluate(() => globalThis.struck ?? null);
    const marks = await page.evaluate(() => /[\u202a-\u202e\u2066-\u2069]/.test(document.body.innerText));
    const markup = await page.locator("main script, main img:not(.cm-widgetBuffer), main a[href^='javascript']").count();
    check(`${count} strange records are shown as text, each within ${slowest} ms`, count === Object.keys(hostile).length + 3 && struck === null && markup === 0 && !marks && complaints.length === 0,
        `${JSON.stringify({ count, struck, markup, marks })} ${complaints.join("; ")}`);

    await page.getByRole("table", { name: "Records" }).getByText("large").first().click();
    const [download] = await Promise.all([page.waitForEvent("download"), page.getByRole("link", { name: "Download" }).click()]);
    let bytes = 0;
    for await (const part of await download.createReadStream()) {
        bytes += part.length;
    }

    check("a large value is downloaded whole", bytes === hostile.large.length, `${bytes} bytes instead of ${hostile.large.length}`);
    await close();
}

/** Records appear as they come, those that a filter names. */
export async function tail({ browser, base, check }) {
    const { page, complaints, close } = await open(browser, base);
    await page.goto(`/topics/orders/messages?live=yes&filter=${encodeURIComponent('value.customer.city == "Porto"')}`);
    const rows = page.getByRole("table", { name: "Records" }).locator("tbody tr");
    await rows.nth(2).waitFor();
    const others = (await rows.allInnerTexts()).filter((text) => !text.includes("Porto"));
    check("new records are followed, and filtered at the node", others.length === 0 && complaints.length === 0, `${others[0] ?? ""} ${complaints.join("; ")}`);
    await page.goto("/topics/orders/messages");
    await page.getByRole("textbox", { name: "Filter" }).fill("value.customer ===");
    await page.getByRole("alert").waitFor();
    check("a filter that is wrong is told so while it is written", true);
    await close();
}

/** One node's console goes on when another node is killed, and says what happened. */
export async function losesNode({ browser, base, cluster, check, eventually, get }, routes) {
    const { page, complaints, close } = await open(browser, base);
    await page.goto("/");
    await page.getByRole("table", { name: "Nodes" }).waitFor();
    cluster.kill(3);
    await page.getByRole("table", { name: "Nodes" }).getByText("offline").waitFor({ timeout: 60_000 });
    // The health is sampled before the list of nodes, so it can be one update behind.
    const isReported = await page.locator(".health:not(.ok)").waitFor().then(() => true, () => false);
    check("an open overview shows that a node is lost", isReported);
    for (const view of views.filter((one) => routes.has(one.route))) {
        await page.goto(view.path);
        const shown = await page.locator(view.shows).first().waitFor({ timeout: 45_000 }).then(() => true, () => false);
        check(`${view.name} without node 3`, shown, (await page.getByRole("alert").allInnerTexts()).join(" "));
    }

    cluster.restart(3);
    await eventually(() => get("/overview"), (overview) => overview.nodes.every((node) => node.alive) && overview.underReplicated === 0, 120);
    await page.goto("/");
    await page.getByRole("table", { name: "Nodes" }).getByText("offline").waitFor({ state: "detached" });
    check("the cluster is whole again", complaints.length === 0, complaints.join("; "));
    await close();
}
