import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { chromium } from "playwright-core";
import { nextUrl, scenario } from "./support.mjs";

async function openPage(context) {
    const site = createServer((_, response) => response.setHeader("Content-Type", "text/html").end("<title>Device</title>"));
    await once(site.listen(0, "127.0.0.1"), "listening");
    const browser = await chromium.launch({
        executablePath: process.env.CHROMIUM,
        chromiumSandbox: process.getuid?.() !== 0,
        args: ["--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update",
            "--disable-sync"],
    });
    context.after(() => browser.close().finally(() => site.close()));

    // The nodes' certificate is self-signed.
    const page = await browser.newPage({ ignoreHTTPSErrors: true });
    await page.goto(`http://127.0.0.1:${site.address().port}/`);
    await page.addScriptTag({ path: "node_modules/mqtt/dist/mqtt.min.js" });
    return page;
}

scenario("MQTT.js in Chromium: both versions, over ws and wss, with a will when the page is left", async ({ name, connect, context }) => {
    const [page, peer] = [await openPage(context), await connect("mqtt")];
    await peer.subscribeAsync(`${name}/up`, { qos: 2 });
    const cases = [["ws", 4], ["ws", 5], ["wss", 4], ["wss", 5]];
    for (const [scheme, protocolVersion] of cases) {
        const down = `${name}/down/${scheme}/${protocolVersion}`;
        await page.evaluate(async ({ url, protocolVersion, down, up }) => {
            const will = { topic: up, payload: "left", qos: 2 };
            const client = await globalThis.mqtt.connectAsync(url, { protocolVersion, will, reconnectPeriod: 0 }, false);
            client.on("message", (_, payload, { qos }) => client.publish(up, `${payload}`.toUpperCase(), { qos }));
            await client.subscribeAsync(down, { qos: 2 });
        }, { url: nextUrl(scheme), protocolVersion, down, up: `${name}/up` });

        for (const [qos, text] of [[0, "a"], [1, "b".repeat(200_000)], [2, "c"]]) {
            await peer.publishAsync(down, text, { qos });
            const echo = await peer.next();
            assert.deepEqual([echo.qos, echo.text === text.toUpperCase()], [qos, true], `${down} at QoS ${qos}`);
        }
    }

    await page.close();
    for (const [scheme, protocolVersion] of cases) {
        assert.equal((await peer.next()).text, "left", `${scheme} ${protocolVersion}`);
    }
});
