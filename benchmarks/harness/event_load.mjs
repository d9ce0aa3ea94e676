// Publishes Event Grid events and receives their webhooks. It prints the number of deliveries every second.
// usage: node event_load.mjs URL WEBHOOK_PORT EVENTS_PER_REQUEST SECONDS
import { once } from "node:events";
import { Agent, createServer, request } from "node:http";
import { setTimeout as delay } from "node:timers/promises";

const PUBLISHERS = 16;
const MAX_UNDELIVERED = 2000;

const [url, port, size, seconds] = process.argv.slice(2);
const event = { id: "1", subject: "orders/1", eventType: "Paid", eventTime: new Date(), dataVersion: "1", data: "x".repeat(400) };
const body = JSON.stringify(Array(Number(size)).fill(event));
const agent = new Agent({ keepAlive: true });
const end = Date.now() + 1000 * seconds;
let [published, delivered] = [0, 0];

await once(createServer((incoming, response) => incoming.resume().on("end", () => {
    delivered++;
    response.end();
})).listen(port, "127.0.0.1"), "listening");
setInterval(() => console.log(delivered), 1000);

await Promise.all(Array.from({ length: PUBLISHERS }, async () => {
    while (Date.now() < end) {
        if (published - delivered > MAX_UNDELIVERED) {
            await delay(5);
            continue;
        }

        published += Number(size);
        const [response] = await once(request(url, { method: "POST", agent, headers: { "Content-Type": "application/json" } }).end(body),
            "response");
        await once(response.resume(), "end");
        if (response.statusCode !== 200) {
            throw new Error(`A publish returned ${response.statusCode}.`);
        }
    }
}));
while (delivered < published) {
    await delay(20);
}
process.exit(0);
