import { join } from "node:path";
import { barriers, open, overflow } from "./browser.mjs";
import { Cluster, root } from "./cluster.mjs";

/** Mirrors two topics of a second cluster, promotes one, and fails the other over after it stops at a retention gap. */
export async function links(story) {
    const source = new Cluster(join(story.cluster.work, "source"), 1);
    source.start();
    try {
        await mirror(story, source);
    } finally {
        source.end();
    }
}

async function mirror({ browser, base, cluster, check, eventually, get }, source) {
    const { page, complaints, close } = await open(browser, base);
    const dialog = page.getByRole("dialog");
    const click = (name, within = page) => within.getByRole("button", { name, exact: true }).click();
    const state = (name) => page.locator(".facts").getByText(name, { exact: true }).waitFor();
    const inspect = async (view) => {
        complaints.push(...await barriers(page));
        await page.screenshot({ path: join(root, `artifacts/console/links-${view}.png`) });
        await page.setViewportSize({ width: 390, height: 844 });
        complaints.push(...await overflow(page) > 0 ? [`${view} is too wide`] : []);
        await page.setViewportSize({ width: 1280, height: 800 });
    };
    const confirm = async (action, name) => {
        await dialog.getByLabel("Type its name").fill(name);
        await click(action, dialog);
    };

    const { csrf } = await eventually(async () => (await fetch(`${source.console()}/api/v1/session`)).json(), (session) => session.csrf);
    const changeSource = (path, body) => eventually(() => fetch(`${source.console()}/api/v1${path}`, {
        method: "POST", headers: { "Content-Type": "application/json", "X-CSRF-Token": csrf }, body: JSON.stringify(body),
    }), (response) => response.ok);
    for (const name of ["east.sales", "east.stock"]) {
        await changeSource("/topics", { name, partitions: 1 });
        source.run("a\nb\nc\n", "produce", "--topic", name);
    }

    await page.goto("/links");
    await click("Create a link");
    await dialog.getByLabel("Name").fill("east");
    await dialog.getByLabel("Source").fill(source.bootstrap[0]);
    await dialog.getByLabel("Topics").fill("east.*");
    await click("Preview");
    await dialog.getByText("east.sales, east.stock").waitFor();
    check("a preview creates no link", (await get("/links")).length === 0);
    await inspect("create");
    await click("Create");
    await eventually(() => get("/links/east"), ({ topics }) => topics.filter((topic) => topic.partitions[0]?.endOffset === 3).length === 2);
    await state("mirroring");

    await click("Edit");
    await dialog.getByLabel("Bandwidth limit").fill("50000000");
    await click("Preview");
    await click("Save");
    await page.locator(".pairs").getByText("50000000").waitFor();
    await page.goto("/links");
    await page.getByRole("row", { name: /east .* mirroring/ }).waitFor();
    await inspect("list");

    await page.goto("/topics?q=east");
    await page.getByRole("cell", { name: "east.sales mirror" }).getByRole("link").click();
    await page.getByRole("link", { name: "east", exact: true }).click();
    await click("Promote");
    await dialog.getByText("east.sales-0").waitFor();
    await confirm("Promote", "east.sales");
    await click("Done");
    await state("writable");
    await inspect("topic");
    cluster.run("d\n", "produce", "--topic", "east.sales");
    const [remaining] = await eventually(() => get("/mirrors"), (mirrors) => mirrors.length < 2);
    check("promoting a topic leaves the others mirrored", remaining?.topic === "east.stock");

    await page.goto("/links/east");
    await click("Pause");
    await state("paused");
    source.run("d\ne\n", "produce", "--topic", "east.stock");
    await changeSource("/topics/east.stock/delete-records", { beforeOffsets: { 0: -1 } });
    await click("Resume");
    await page.locator(".health code").getByText("--skip-gap").waitFor();
    await inspect("stopped");

    source.kill(1);
    await click("Fail over");
    const missing = await dialog.getByRole("row", { name: "east.stock-0" }).getByRole("cell").nth(2).innerText();
    check("a stopped partition is not reported as complete", ["unknown", "2"].includes(missing), missing);
    check("a preview does not fail over", (await get("/mirrors")).some(({ state }) => ["mirroring", "paused"].includes(state)));
    await inspect("failover");
    await confirm("Fail over", "east");
    await click("Done");
    await state("writable");
    await click("Delete");
    await confirm("Delete", "east");
    await page.getByText("There are no cluster links yet.").waitFor();
    const stock = await eventually(() => get("/topics/east.stock"), ({ partitions }) => partitions[0].endOffset !== null);
    check("the records outlive the link", stock.partitions[0].endOffset === 3);

    // A poll can overlap the link's creation or deletion.
    const errors = complaints.filter((complaint) => !/status of 404.*\/links\/east$/.test(complaint));
    check("the link pages are accessible and log no errors", errors.length === 0, errors.join("; "));
    await close();
}
