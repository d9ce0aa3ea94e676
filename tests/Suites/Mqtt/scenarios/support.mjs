import { randomUUID } from "node:crypto";
import { on } from "node:events";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import mqtt from "mqtt";

const ports = JSON.parse(process.env.MQTT_PORTS);
const timeoutMs = 60_000;
let connections = 0;

export const caFile = process.env.MQTT_CA;

/** Returns the nodes in rotation, so that a scenario's clients use different ones. */
export const nextPort = (scheme) => ports[scheme][connections++ % ports[scheme].length];

export const nextUrl = (scheme) => `${scheme}://127.0.0.1:${nextPort(scheme)}${scheme.startsWith("ws") ? "/mqtt" : ""}`;

/** Defines a test. Its body gets a unique name for topics and client ids, and a function that connects MQTT.js. */
export function scenario(title, body) {
    test(title, { timeout: timeoutMs }, async (context) => {
        const connect = async (scheme, options = {}) => {
            const client = mqtt.connect(nextUrl(scheme), { ca: readFileSync(caFile), reconnectPeriod: 0, ...options });
            context.after(() => client.end(true));
            const messages = on(client, "message");
            client.next = async () => {
                const [, payload, packet] = (await messages.next()).value;
                return { ...packet, text: payload.toString() };
            };
            client.connack = await new Promise((resolve, reject) => client.once("connect", resolve).once("error", reject)
                .once("close", () => reject(new Error("The broker closed the connection before CONNACK."))));
            return client;
        };
        await body({ name: randomUUID(), connect, context });
    });
}
