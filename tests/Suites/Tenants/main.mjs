import assert from "node:assert/strict";
import { fork } from "node:child_process";
import fs from "node:fs";
import os from "node:os";
import { setTimeout as delay } from "node:timers/promises";
import { parseArgs } from "node:util";
import { mistakes } from "./mistakes.mjs";
import { LimitedNode } from "./node.mjs";
import { Team } from "./team.mjs";

const { values: options } = parseArgs({
    options: {
        "memory": { type: "string", default: "512,2048" },
        "only": { type: "string", default: "" },
        "seconds": { type: "string", default: "15" },
        "no-container": { type: "boolean", default: false },
    },
});
const LOGS = "artifacts/tenants";
let current;

/** The other team's Kafka producer. It does not retry, so any error fails the run. */
class Bystander {
    acknowledged = 0;

    async start(blue) {
        await blue.createTopic("orders");
        this.producer = await blue.producer();
        for (let count = 0; count < 200; count++) {
            await this.send();
        }
    }

    async send() {
        await this.producer.send({ topic: "orders", messages: [{ value: "order" }] });
        this.acknowledged++;
    }

    /** Returns the p99 of the latency in milliseconds. */
    async measure(seconds, isOver = () => false) {
        const times = [];
        for (const end = performance.now() + seconds * 1000; performance.now() < end && !isOver(); await delay(5)) {
            const start = performance.now();
            await this.send();
            times.push(performance.now() - start);
        }

        return times.sort((left, right) => left - right)[Math.floor(times.length * 0.99)];
    }
}

async function useEveryPort(blue) {
    const channel = await blue.channel();
    const { queue } = await channel.assertQueue("", { exclusive: true });
    await channel.send("", queue, Buffer.alloc(100_000));
    assert.equal((await channel.get(queue)).content.length, 100_000);
    await (await blue.mqtt()).publishAsync("blue", "reading", { qos: 1 });
    await blue.createTopic(`invoices-${Date.now()}`);
    assert.match(await blue.http("GET", "/rest/topics/orders"), /orders/);
}

async function run(names, { node, red, blue, offenders, notes }) {
    await node.start();
    const bystander = new Bystander();
    await bystander.start(blue);
    for (const name of names) {
        await mistakes[name].prepare?.(red);
    }

    const quiet = await bystander.measure(1.5);
    const states = {};
    for (const name of names) {
        // The leaks start later, or the node would refuse the clients of the other mistakes.
        const waitSeconds = names.length > 1 && name.startsWith("leaked-") ? options.seconds : "0";
        const offender = fork(new URL("offender.mjs", import.meta.url), [name, `${node.limitMib > 512 ? 2 : 1}`, waitSeconds]);
        offenders.push(offender.on("message", state => { states[name] = state; }));
        os.setPriority(offender.pid, 5);
    }

    const busy = await bystander.measure(options.seconds * (names.length > 1 ? 3 : 1), () => names.every(name => states[name]?.isOver));

    // The offenders have a low priority, so on a busy machine they may not have started yet.
    while (!names.some(name => states[name]?.done > 0 || states[name]?.isOver)) {
        await bystander.measure(1);
    }

    notes.push(`p99 ${busy.toFixed(1)} ms, quiet ${quiet.toFixed(1)} ms; MiB: ${await node.describeMemory()}`);
    notes.push(...names.map(name => `${name}: ${states[name]?.done} done; ${states[name]?.refusals.slice(0, 2).join(" | ")}`));
    await useEveryPort(blue);
    node.check();
    assert.ok(names.some(name => states[name].done > 0), "the mistake was not made");

    await node.kill();
    await delay(300);
    offenders.forEach(offender => offender.kill("SIGKILL"));
    await node.start();
    await Promise.all(names.map(name => mistakes[name].check?.(red, states[name])));
    await useEveryPort(blue);
    assert.equal(await blue.countRecords("orders"), bystander.acknowledged);
    node.check();
}

async function cleanUp() {
    current.offenders.forEach(offender => offender.kill("SIGKILL"));
    current.red.close();
    current.blue.close();
    await current.node.remove();
}

for (const signal of ["SIGINT", "SIGTERM", "uncaughtException"]) {
    process.on(signal, cause => {
        console.error(cause);
        cleanUp().finally(() => process.exit(1));
    });
}

fs.mkdirSync(LOGS, { recursive: true });
const all = Object.keys(mistakes);
const runs = [...all.map(name => [name, [name]]), ["together", all]].filter(([title]) => new RegExp(options.only).test(title));
const totals = { passed: 0, failed: 0 };
for (const limit of options.memory.split(",").map(Number)) {
    for (const [title, names] of runs) {
        const node = new LimitedNode(limit, !options["no-container"], `${LOGS}/${title}-${limit}.log`);
        current = { node, red: new Team("red"), blue: new Team("blue"), offenders: [], notes: [] };
        const start = Date.now();
        const timeout = delay((Number(options.seconds) + 75) * (names.length > 1 ? 3000 : 1000), new Error("timed out"));
        const error = await Promise.race([run(names, current).catch(cause => cause), timeout]);
        totals[error ? "failed" : "passed"]++;
        const facts = `peak ${Math.round(node.peakMib)} MiB, ${Math.round((Date.now() - start) / 1000)} s`;
        console.log([`${error ? "FAIL" : "ok  "} ${title} in ${limit} MiB: ${facts}`, ...current.notes].join("\n     "));
        if (error) {
            console.log(`     ${error.stack.slice(0, 700)}`);
        }

        await cleanUp();
    }
}

console.log(`${totals.passed} passed, ${totals.failed} failed`);
process.exit(totals.failed > 0 || totals.passed === 0 ? 1 : 0);
