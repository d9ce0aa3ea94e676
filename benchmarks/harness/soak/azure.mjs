// For each port on standard input, sends and receives with the SDKs of Service Bus and Event Hubs, and prints "ok" or the error.
// The argument is the directory in which the SDKs are installed.
import { randomUUID } from "node:crypto";
import { createRequire } from "node:module";
import { createInterface } from "node:readline";

const load = createRequire(`${process.argv[2]}/`);
const { ServiceBusAdministrationClient, ServiceBusClient } = load("@azure/service-bus");
const { EventHubConsumerClient, EventHubProducerClient } = load("@azure/event-hubs");

const MESSAGES = 10;
const TIMEOUT_MS = 30_000;
const OPTIONS = { retryOptions: { maxRetries: 0, timeoutInMs: TIMEOUT_MS } };
const newBodies = () => new Set(Array.from({ length: MESSAGES }, () => randomUUID()));

async function useServiceBus(connection) {
    const admin = new ServiceBusAdministrationClient(connection, OPTIONS);
    if (!await admin.queueExists("sessions")) {
        await admin.createQueue("sessions", { requiresSession: true, lockDuration: "PT10S" });
    }

    const client = new ServiceBusClient(connection, OPTIONS);
    try {
        const [missing, sessionId] = [newBodies(), `customer-${Math.floor(Math.random() * 20)}`];
        await client.createSender("sessions").sendMessages([...missing].map((body) => ({ body, sessionId })));
        const receiver = await client.acceptSession("sessions", sessionId);
        while (missing.size > 0) {
            const messages = await receiver.receiveMessages(missing.size, { maxWaitTimeInMs: TIMEOUT_MS });
            if (messages.length === 0) {
                throw new Error(`${missing.size} accepted messages have not arrived`);
            }

            await Promise.all(messages.map((message) => receiver.completeMessage(message)));
            messages.forEach((message) => missing.delete(message.body));
        }
    } finally {
        await client.close();
    }
}

async function useEventHubs(connection) {
    const producer = new EventHubProducerClient(connection, "hub", OPTIONS);
    const consumer = new EventHubConsumerClient("$Default", connection, "hub", OPTIONS);
    let timer;
    try {
        const [missing, before] = [newBodies(), await producer.getPartitionProperties("0")];
        await producer.sendBatch([...missing].map((body) => ({ body })));
        await new Promise((resolve, reject) => {
            timer = setTimeout(() => reject(new Error(`${missing.size} accepted events have not arrived`)), TIMEOUT_MS);
            consumer.subscribe("0", {
                async processEvents(events) {
                    events.forEach((event) => missing.delete(event.body));
                    if (missing.size === 0) {
                        resolve();
                    }
                },
                processError: async (error) => reject(error),
            }, { startPosition: { sequenceNumber: before.lastEnqueuedSequenceNumber } });
        });
    } finally {
        clearTimeout(timer);
        await Promise.all([producer.close(), consumer.close()]);
    }
}

for await (const port of createInterface({ input: process.stdin })) {
    const connection = `Endpoint=sb://127.0.0.1:${port};SharedAccessKeyName=RootManageSharedAccessKey;SharedAccessKey=SAS_KEY_VALUE;`
        + "UseDevelopmentEmulator=true";
    try {
        await useServiceBus(connection);
        await useEventHubs(connection);
        console.log("ok");
    } catch (error) {
        console.log(String(error).replaceAll("\n", " "));
    }
}
