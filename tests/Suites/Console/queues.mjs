import { once } from "node:events";
import { mkdirSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { barriers, open, overflow } from "./browser.mjs";
import { Cluster, root } from "./cluster.mjs";

const hostile = "<img src=x onerror=alert(1)> a/b";

/** Peeks at dead letters, replays and purges them, follows a binding and closes a connection, on a dedicated node. */
export async function queues({ browser, work, check, eventually }) {
    mkdirSync(join(work, "queues"));
    const node = new Cluster(join(work, "queues"), 1);
    node.start("amqp.listener=127.0.0.1:{port+400}", "stomp.listener=127.0.0.1:{port+401}",
        "offsets.topic.num.partitions=1", "share.coordinator.state.topic.num.partitions=1");
    const api = async (path, body) => (await eventually(
        () => fetch(`${node.console()}/rabbitmq/api/${path}`,
            body && { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) }),
        (response) => response.ok)).text().then((text) => text && JSON.parse(text));
    const ready = (queue, count) => eventually(() => api(`queues/%2F/${encodeURIComponent(queue)}`), (one) => one.messages_ready === count);
    const { page, complaints, close } = await open(browser, node.console());
    const dialog = page.getByRole("dialog");
    const click = (name, within = page) => within.getByRole("button", { name, exact: true }).click();
    const inspect = async (view, schemes = ["light"]) => {
        for (const colorScheme of schemes) {
            await page.emulateMedia({ colorScheme });
            complaints.push(...await barriers(page));
            await page.screenshot({ path: join(root, `artifacts/console/queues-${view}-${colorScheme}.png`), fullPage: true });
        }

        await page.setViewportSize({ width: 390, height: 844 });
        complaints.push(...await overflow(page) > 0 ? [`${view} is too wide`] : []);
        await page.setViewportSize({ width: 1280, height: 800 });
    };
    let client;
    try {
        await fill(api);
        await ready("orders.dead", 2);
        await page.goto("/topics/queue.orders.dead");
        await page.getByText(/This topic stores .*orders\.dead/).waitFor();
        await inspect("topic");
        await page.goto("/queues");
        await page.getByRole("link", { name: hostile }).waitFor();
        await inspect("list");
        await page.getByRole("link", { name: "orders.dead" }).click();
        await click("Peek");
        await page.getByText(`${hostile} (rejected)`).first().waitFor();
        await inspect("queue", ["dark", "light"]);
        await click("Show message 1");
        await dialog.getByText("x-death", { exact: true }).waitFor();
        await inspect("message");
        await click("Close", dialog);
        check("a peek consumes nothing", (await api("queues/%2F/orders.dead")).message_stats.deliver_get === 0);

        await click("Replay dead letters");
        await click("Replay", dialog);
        await dialog.getByText("Replayed 2 messages").waitFor();
        await inspect("replay");
        await ready(hostile, 2);

        await page.goto("/queues/exchanges");
        await page.getByRole("link", { name: "orders", exact: true }).click();
        await page.getByText("order.#").waitFor();
        await inspect("exchange");
        await page.getByRole("link", { name: hostile }).click();
        await click("Purge");
        await click("Purge", dialog);
        await ready(hostile, 0);

        await page.goto("/queues");
        await click("Create Event Grid topic");
        await dialog.getByLabel("Name").fill("Shop");
        await click("Create", dialog);
        await page.getByText("/Shop/api/events").waitFor();
        await click("Add subscription");
        await dialog.getByLabel("Name").fill("hook");
        await dialog.getByLabel("URL").fill("http://127.0.0.1:9/hook?code=classified");
        await dialog.getByLabel("Event types").fill("Paid, Sent");
        await inspect("event-grid-form");
        await click("Create", dialog);
        await page.getByText(/the handshake with .* failed/).waitFor();
        await page.getByText('{"includedEventTypes":["Paid","Sent"]}').waitFor();
        await inspect("event-grid-subscription");
        check("a webhook's query is not shown", !(await page.content()).includes("classified"));

        await fillEntities(api);
        await page.goto("/queues");
        await page.getByText("Service Bus subscription").waitFor();
        await inspect("entities");
        await page.getByRole("link", { name: "events", exact: true }).click();
        await page.getByRole("link", { name: "events/subscriptions/audit" }).click();
        await page.getByText("color > 1").waitFor();
        await page.getByLabel("Subqueue").selectOption("dead-letters");
        await click("Peek");
        await page.getByText("FilterException", { exact: true }).first().waitFor();
        await inspect("entity", ["dark", "light"]);
        await click("Replay dead letters");
        await dialog.getByLabel("Number of messages").fill("1");
        await click("Replay", dialog);
        await click("Done", dialog);
        await click("Purge dead letters");
        await click("Purge", dialog);
        await eventually(() => api("queues/%2F/events%2Fsubscriptions%2Faudit"),
            (one) => one.messages_ready === 1 && one.service_bus.counts.dead_letters === 0);

        client = logIn(node.port + 400);
        await page.goto("/queues/connections");
        await page.getByRole("button", { name: /^Disconnect/ }).waitFor();
        await inspect("connections");
        await page.getByRole("button", { name: /^Disconnect/ }).click();
        await click("Disconnect", dialog);
        await page.getByText("No AMQP or STOMP clients are connected.").waitFor();

        await administer({ page, dialog, click, inspect, api, check });
        client = connect(node.port + 401, "127.0.0.1");
        client.write("CONNECT\n\n\0");
        await once(client, "data");
        await page.getByRole("group", { name: "Applications" }).getByRole("link", { name: "Clients" }).click();
        await page.locator(".facts div", { hasText: "STOMP" }).getByRole("link", { name: "1", exact: true }).waitFor();
        await page.locator(".facts div", { hasText: /^Kafka\d/ }).waitFor();
        await inspect("clients");
        check("the queue pages work without browser errors or barriers", complaints.length === 0, complaints.join("; "));
    } finally {
        client?.destroy();
        await close();
        node.end();
    }
}

/** Builds a virtual host's routing with the forms, sends a message through it, and deletes it again. */
async function administer({ page, dialog, click, inspect, api, check }) {
    const submit = async (button, fields, action, picture) => {
        await click(button);
        for (const [label, value] of Object.entries(fields)) {
            const input = dialog.getByLabel(new RegExp(`^${label}`));
            await (Array.isArray(value) ? input.selectOption(value) : input.fill(value));
        }

        await (picture && inspect(picture));
        await click(action, dialog);
        await dialog.waitFor({ state: "detached" });
    };
    const host = { "Virtual host": "shop" };
    await page.goto("/queues/vhosts");
    await submit("Create virtual host", { Name: "shop", Description: hostile }, "Create");
    await page.getByText(hostile).waitFor();
    await inspect("hosts");
    await page.goto("/queues/policies");
    await submit("Create policy", { ...host, Name: "cap", Pattern: ".*", Definition: 'max-length=9\ndead-letter-exchange="7"' }, "Save");
    await submit("Edit cap", { Priority: "3" }, "Save", "policy");
    await inspect("policies");
    await page.goto("/queues");
    await submit("Create queue", { ...host, Name: hostile, Type: ["quorum"], Arguments: "x-message-ttl = 600000" }, "Create", "create");
    await submit("Publish", { Payload: "first", Headers: "n=1\nid=12345678901234567890" }, "Publish", "publish");
    await submit("Add source", { "From exchange": "amq.fanout" }, "Bind");
    await page.goto("/queues/exchanges");
    await submit("Create exchange", { ...host, Name: "sales", Type: ["topic"] }, "Create");
    await submit("Add destination", { Destination: hostile, "Routing key": "eu/1.#" }, "Bind", "bind");
    await submit("Publish", { "Routing key": "eu/1.paid", Payload: "second" }, "Publish");
    await page.getByRole("link", { name: hostile }).click();
    await page.locator(".chart", { hasText: "ready 2" }).locator("canvas").waitFor();
    await page.locator(".chart", { hasText: /published \d/ }).locator("canvas").waitFor();
    await inspect("charts", ["dark", "light"]);

    const path = `queues/shop/${encodeURIComponent(hostile)}`;
    const queue = await api(path);
    const [{ properties: { headers } }] = await api(`${path}/get`, { count: 1, ackmode: "ack_requeue_true" });
    const found =
        [queue.type, queue.arguments["x-message-ttl"], queue.effective_policy_definition["dead-letter-exchange"], headers.n, headers.id];
    check("the forms keep their values' types", JSON.stringify(found) === '["quorum",600000,"7",1,"12345678901234567890"]', `${found}`);

    await submit(`Unbind ${hostile} from sales`, {}, "Unbind");
    await page.goto("/queues/exchange/shop/sales");
    await click("Publish");
    await dialog.getByLabel("Routing key").fill("eu/1.paid");
    await click("Publish", dialog);
    await dialog.getByText("The message reached no queue").waitFor();
    await click("Cancel", dialog);
    await submit("Delete", { "Type its name": "sales" }, "Delete");
    await page.goto("/queues/policies");
    await submit("Delete cap", {}, "Delete");
    await page.getByText("No policies.").waitFor();
    await page.goto("/queues/vhosts");
    await submit("Delete shop", { "Type its name": "shop" }, "Delete");
    check("a virtual host is deleted from its page", (await api("vhosts")).length === 1);
}

async function fill(api) {
    const deadLetters = { "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "orders.dead" };
    await api("definitions/%2F", {
        exchanges: [{ name: "orders", type: "topic" }],
        queues: [{ name: hostile, arguments: deadLetters }, { name: "orders.dead" }],
        bindings: [{ source: "orders", destination: hostile, destination_type: "queue", routing_key: "order.#" }],
    });
    for (const payload of [hostile, '{"item":"pear"}']) {
        await api("exchanges/%2F/orders/publish", { routing_key: "order.paid", payload, properties: { headers: { [hostile]: hostile } } });
    }

    await api(`queues/%2F/${encodeURIComponent(hostile)}/get`, { count: 2, ackmode: "reject_requeue_false" });
}

/** Creates a Service Bus subscription whose rule fails for two messages. */
async function fillEntities(api) {
    const rule = { Name: "colors", Properties: { FilterType: "Sql", SqlFilter: { SqlExpression: `color > 1 OR text = '${hostile}'` } } };
    const topic = { Name: "events", Subscriptions: [{ Name: "audit", Properties: { UserMetadata: hostile }, Rules: [rule] }] };
    await api("azure-config", { UserConfig: { Namespaces: [{ Topics: [topic] }] } });
    for (const payload of [hostile, "second"]) {
        await api("exchanges/%2F/amq.default/publish", { routing_key: "events", payload, properties: { headers: { color: "red" } } });
    }
}

/** Opens an AMQP connection as guest, and hangs up when the broker closes it. */
function logIn(port) {
    const method = (id, hex) => Buffer.from(`010000${(4 + hex.length / 2).toString(16).padStart(8, "0")}000a00${id}${hex}ce`, "hex");
    const text = (value) => Buffer.from(value).toString("hex");
    const replies = {
        10: [method("0b", `0000000005${text("PLAIN")}0000000c${text("\0guest\0guest")}05${text("en_US")}`)], // start
        30: [method("1f", "0010000200000000"), method("28", `01${text("/")}0000`)], // tune
    };
    const socket = connect(port, "127.0.0.1", () => socket.write("AMQP\0\0\x09\x01"));
    socket.on("data", (frame) => (frame[10] === 50 ? socket.destroy() : replies[frame[10]]?.forEach((reply) => socket.write(reply))));
    return socket.on("error", () => socket.destroy());
}
