import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { barriers, open, overflow } from "./browser.mjs";
import { Cluster, root } from "./cluster.mjs";

const maxClicks = 4;
const longName = "shop.eu-west.checkout.payment-authorisations";
const hourMs = 3_600_000;

/** Does the everyday jobs from the overview, on a new node with the default audit log, and counts their clicks. */
export async function jobs({ browser, work, check, eventually, get: getFrom }) {
    mkdirSync(join(work, "jobs"));
    const node = new Cluster(join(work, "jobs"), 1);
    node.start("authorizer.type=standard", "super.users=User:ANONYMOUS", "amqp.listener=127.0.0.1:{port+400}",
        "offsets.topic.num.partitions=1", "share.coordinator.state.topic.num.partitions=1");
    const get = (path) => getFrom(node.console(), path);
    const queues = (path, body) => eventually(() => fetch(`${node.console()}/rabbitmq/api/${path}`,
        body && { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) }), ({ ok }) => ok);
    const { page, complaints, close } = await open(browser, node.console());
    const dialog = page.getByRole("dialog");
    const link = (name) => page.getByRole("link", { name, exact: true }).first();
    const button = (name, within = page) => within.getByRole("button", { name, exact: true });
    const type = (text) => page.keyboard.type(text);
    const committed = async () => (await get("/groups/billing")).offsets.map((one) => one.committed).join();
    const inspect = async (name) => {
        complaints.push(...await barriers(page));
        await page.screenshot({ path: join(root, `artifacts/console/jobs-${name}.png`) });
        await page.setViewportSize({ width: 390, height: 844 });
        complaints.push(...await overflow(page) > 0 ? [`${name} is too wide`] : []);
        await page.setViewportSize({ width: 1280, height: 800 });
    };
    let clicks = 0;
    const click = async (...targets) => {
        for (const target of targets) {
            await target.click();
            clicks++;
        }
    };
    const job = async (name, steps) => {
        await page.goto("/");
        clicks = 0;
        const isDone = await steps();
        check(`${name} takes at most ${maxClicks} clicks`, isDone && clicks <= maxClicks, `${clicks} clicks, done: ${isDone}`);
    };
    try {
        await eventually(() => get("/session"), () => true);
        await fill(node, queues);

        await job("finding a record", async () => {
            await click(link("Topics"), link("orders"), link("Messages"), page.getByRole("textbox", { name: "Filter" }));
            await type('key == "customer-17"\n');
            await page.getByText(/^1 record of \d+ scanned .* to which the key hashes/).waitFor();
            await inspect("find");
            return await page.getByRole("table", { name: "Records" }).getByText("customer-17").count() > 0;
        });
        await job("replaying an hour", async () => {
            await click(link("Groups"), link("billing"), button("Reset offsets"));
            await dialog.getByText("The group will read up to 40 records again.").waitFor();
            await inspect("replay");
            await click(button("Reset", dialog));
            await dialog.waitFor({ state: "detached" });
            return (await get("/groups/billing")).lag === 40;
        });
        await job("moving dead letters back", async () => {
            await click(link("Queues"), link("mail.dead"), button("Replay dead letters"), button("Replay", dialog));
            await dialog.getByText("Replayed 1 message").waitFor();
            return Boolean(await eventually(async () => (await queues("queues/%2F/mail")).json(), (queue) => queue.messages_ready === 1));
        });
        await job("changing retention", async () => {
            await click(link("Topics"), link("orders"), button("Change retention"));
            await dialog.getByLabel("Value").waitFor();
            await type("90m");
            await dialog.getByText("This deletes up to 60 records of topic orders.").waitFor();
            await inspect("retention");
            await click(button("Save", dialog));
            await dialog.waitFor({ state: "detached" });
            return (await get("/configs?type=topic&name=orders")).some(({ name, value }) => name === "retention.ms" && value === "5400000");
        });
        await job("adding a user with permissions", async () => {
            await click(link("Security"), link("Users"), button("Add a user"));
            await dialog.getByLabel("Consumer groups").waitFor();
            for (const text of ["shop", "secret", "", "orders", "", "pay-*", "shop"]) {
                await type(text);
                await page.keyboard.press("Tab");
            }

            await inspect("user");
            await click(button("Save", dialog));
            await dialog.waitFor({ state: "detached" });
            return (await get("/acls?search=User:shop")).length === 6 && (await get("/users")).some(({ name }) => name === "shop");
        });
        await job("seeing yesterday's changes", async () => {
            await page.clock.setFixedTime(Date.now() + 24 * hourMs);
            await click(link("Audit"));
            await page.getByLabel("Period").selectOption("Yesterday");
            clicks += 2;
            await page.getByText("retention.ms set 5400000").waitFor();
            await inspect("audit");
            await page.getByLabel("Period").selectOption("Today");
            await page.getByText("No matching events.").waitFor();
            await page.clock.setSystemTime(Date.now());
            return true;
        });

        await page.goto("/groups/billing");
        const before = await committed();
        await button("Reset offsets").click();
        await dialog.getByLabel("Reset to").selectOption("timestamp");
        await dialog.getByText("Enter a time").waitFor();
        check("a reset needs its time", await button("Reset", dialog).isDisabled());
        await dialog.getByLabel("Reset to").selectOption("by");
        await dialog.getByLabel("Shift by").fill("1");
        await dialog.getByRole("combobox", { name: /^Topic/ }).selectOption("orders");
        await dialog.getByRole("combobox", { name: /^Partition/ }).selectOption("1");
        await dialog.getByText("The group will skip up to 1 unread record.").waitFor();
        await button("Reset", dialog).click();
        await dialog.waitFor({ state: "detached" });
        const expected = before.split(",").map((offset, partition) => Number(offset) + (partition === 1 ? 1 : 0)).join();
        check("a reset skips a record in one partition only", await committed() === expected, `${before} became ${await committed()}`);
        await button("Delete").click();
        await dialog.getByText("Group billing loses its position in 3 partitions").waitFor();

        node.leave("consume", "orders", "-g", "billing", "--command-property", "heartbeat.interval.ms=500");
        await eventually(() => get("/groups/billing"), (group) => group.members === 1 && group.lag === 0);
        const confirm = async (name) => {
            await inspect(name.toLowerCase());
            await button(name, dialog).click();
            await dialog.waitFor({ state: "detached" });
            return get("/groups/billing");
        };
        await page.goto("/groups/billing");
        await button("Pause").click();
        check("a running group can be paused", (await confirm("Pause")).paused === "*");
        await button("Reset offsets").click();
        await dialog.getByText("They are paused for the reset, and keep running.").waitFor();
        await dialog.getByText("The group will read up to 40 records again.").waitFor();
        check("a running group can be rewound", (await confirm("Reset")).lag === 40);
        await button("Skip in orders 0").click();
        await dialog.getByText("The group will skip 1 record and continue").waitFor();
        check("a running group can skip a record", (await confirm("Skip")).lag === 39);
        await button("Resume").click();
        await confirm("Resume");
        check("a resumed group catches up",
            Boolean(await eventually(() => get("/groups/billing"), ({ lag, paused }) => lag === 0 && !paused)));

        node.run("", "topics", "delete", "orders");
        await page.goto("/topics");
        await page.getByRole("button", { name: /^Undelete/ }).click();
        check("an undeleted topic has its group's positions", Boolean(await confirm("Undelete")
            && await eventually(() => get("/groups/billing"), ({ offsets, lag }) => offsets.length === 3 && lag === 0)));
        for (const [path, name] of [["/topics", "orders"], ["/queues", "mail"]]) {
            await page.goto(path);
            await link(name).click();
            await button("Protect").click();
            await confirm("Protect");
            await button("Unprotect").waitFor();
        }

        check("a queue can be protected", (await (await queues("queues/%2F/mail")).json()).deletion_protection);

        await page.goto("/topics");
        await link(longName).waitFor();
        check("a long topic name is shown whole",
            await link(longName).evaluate(({ parentElement: cell }) => cell.scrollWidth <= cell.clientWidth));

        const topics = (await get("/topics")).length;
        for (const [text, heading] of [["bill", "billing"], ["mail.d", "mail.dead"], ["shop", "Security"]]) {
            await page.keyboard.press("Control+k");
            await type(text);
            await page.getByText("Use the arrow keys").waitFor();
            await inspect("finder");
            await page.keyboard.press("Control+k"); // The phone's layout has hidden the box.
            await page.keyboard.press("Enter");
            await page.getByRole("heading", { name: heading, exact: true, level: 1 }).waitFor();
            await page.locator("#content:focus").waitFor();
        }

        check("the search box finds objects, and starts no service", (await get("/topics")).length === topics);
        check("the jobs cause no complaints", complaints.length === 0, complaints.join("; "));
    } finally {
        await close();
        node.end();
    }
}

/** Writes 100 orders, of which 60 are two hours old, a group that has read them all, and one dead letter. */
async function fill(node, queues) {
    node.run("", "topics", "create", "orders", longName, "-p", "3");
    const rows = Array.from({ length: 100 }, (_, index) =>
        JSON.stringify({ customer: `customer-${index}`, at: new Date(Date.now() - (index < 60 ? 2 * hourMs : 0)).toISOString() }));
    node.run(rows.join("\n"), "produce", "orders", "--input-format", "jsonl", "--key-column", "customer", "--timestamp-column", "at");
    node.run("", "groups", "reset-offsets", "billing", "-t", "orders", "--to-latest", "--execute");
    const deadLetters = { "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "mail.dead" };
    await queues("definitions/%2F", { queues: [{ name: "mail", arguments: deadLetters }, { name: "mail.dead" }] });
    await queues("exchanges/%2F/amq.default/publish", { routing_key: "mail", payload: "hello" });
    await queues("queues/%2F/mail/get", { count: 1, ackmode: "reject_requeue_false" });
}
