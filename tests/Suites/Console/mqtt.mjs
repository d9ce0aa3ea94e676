import { mkdirSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { barriers, open, overflow } from "./browser.mjs";
import { Cluster, root } from "./cluster.mjs";

const hostile = "<img src=x onerror=alert(1)> a/b";
const long = `long-${"x".repeat(20_000)}`;

/** Inspects MQTT clients, subscriptions and a retained message, and removes them, on a dedicated node. */
export async function mqtt({ browser, work, check, eventually }) {
    mkdirSync(join(work, "mqtt"));
    const node = new Cluster(join(work, "mqtt"), 1);
    node.start("mqtt.listener=127.0.0.1:{port+400}", "offsets.topic.num.partitions=1");
    const api = async (path) => (await eventually(() => fetch(`${node.console()}/api/v1/mqtt/${path}`), (response) => response.ok)).json();
    const { page, complaints, close } = await open(browser, node.console());
    const dialog = page.getByRole("dialog");
    const click = (name, within = page) => within.getByRole("button", { name, exact: true }).click();
    const inspect = async (view) => {
        complaints.push(...await barriers(page));
        await page.screenshot({ path: join(root, `artifacts/console/mqtt-${view}.png`), fullPage: true });
        await page.setViewportSize({ width: 390, height: 844 });
        complaints.push(...await overflow(page) > 0 ? [`${view} is too wide`] : []);
        await page.setViewportSize({ width: 1280, height: 800 });
    };
    const devices = [];
    try {
        await api("clients");
        await page.goto("/mqtt");
        await page.getByText("No MQTT clients.").waitFor();

        devices.push(
            device(node.port + 400, hostile, subscribe("$share/workers/jobs/#"), retain(`state/${hostile}`, hostile)),
            device(node.port + 400, long, subscribe("state/#"), retain(`state/${long}`, '{"on":true}')));
        await eventually(() => api("retained"), ({ matches }) => matches === 2);
        await eventually(() => api("subscriptions"), ({ matches }) => matches === 2);
        await page.getByRole("button", { name: /^long-/ }).waitFor();
        await inspect("clients");
        await click(hostile);
        await dialog.getByText("$share/workers/jobs/#").waitFor();
        await inspect("client");
        await click("Disconnect", dialog);
        await click("Disconnect", dialog);
        await page.getByText("offline", { exact: true }).waitFor();

        await page.getByRole("link", { name: "Subscriptions" }).click();
        await page.getByRole("table", { name: "Shared groups" }).waitFor();
        await inspect("subscriptions");
        await page.getByRole("button", { name: /^long-/ }).click();
        await click("End session", dialog);
        await click("End session", dialog);
        await eventually(() => api("clients"), ({ matches }) => matches === 1);

        await page.getByRole("link", { name: "Retained messages" }).click();
        await page.getByRole("button", { name: /^state\/long-/ }).waitFor();
        await inspect("retained");
        await page.getByRole("searchbox").fill("state/+/b");
        await page.getByText("1 message", { exact: true }).waitFor();
        await click(`state/${hostile}`);
        await dialog.getByLabel("Payload format").selectOption("hex");
        await dialog.getByText(/3c ?69 ?6d/i).waitFor();
        await inspect("message");
        await click("Delete", dialog);
        await click("Delete", dialog);
        await page.getByText("No retained messages match.").waitFor();

        await page.goto("/flow");
        await page.locator(".flow-card.kind-devices").waitFor();
        await inspect("flow");
        check("the MQTT pages work without browser errors or barriers", complaints.length === 0, complaints.join("; "));
    } finally {
        devices.forEach((socket) => socket.destroy());
        await close();
        node.end();
    }
}

const text = (value) => [Buffer.byteLength(value) >> 8, Buffer.byteLength(value) & 0xff, ...Buffer.from(value)];
const lengthOf = (count) => (count < 128 ? [count] : [count & 0x7f | 0x80, ...lengthOf(count >> 7)]);
const packet = (type, body) => Buffer.from([type, ...lengthOf(body.length), ...body]);
const subscribe = (filter) => packet(0x82, [0, 1, ...text(filter), 1]);
const retain = (topic, payload) => packet(0x31, [...text(topic), ...Buffer.from(payload)]);

/** Connects with MQTT 3.1.1, a persistent session and no keep-alive, and then sends the packets. */
function device(port, clientId, ...packets) {
    const hello = packet(0x10, [...text("MQTT"), 4, 0, 0, 0, ...text(clientId)]);
    const socket = connect(port, "127.0.0.1", () => socket.write(Buffer.concat([hello, ...packets])));
    return socket.on("error", () => socket.destroy()).resume();
}
