// What the console takes of a node's memory:  node memory.mjs --work DIR
// Idle nodes with the console and without it run beside each other, and are compared after half a minute. Then some of the former get a topic with records, are measured again, and once more with five pages open and further records coming.
// What counts is the resident set (VmRSS), with the code that is mapped from files. How much of it is the process's own is printed beside it: pages that nobody else has and that no file has either (Private_Dirty).
import { readFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { launch, open } from "./browser.mjs";
import { Cluster } from "./cluster.mjs";

const work = process.argv[process.argv.indexOf("--work") + 1];
const pairs = 5;
const pages = ["/", "/topics", "/topics/orders/messages?live=yes", "/groups", "/nodes"];
const idleMs = 35_000;
const openMs = 30_000;
let failed = 0;

const pause = (ms) => new Promise((done) => setTimeout(done, ms));
const residentKiB = (pid) => Number(/^VmRSS:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, "utf8"))[1]);
const ownKiB = (pid) => Number(/^Private_Dirty:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, "utf8"))[1]);
const median = (numbers) => numbers.toSorted((a, b) => a - b)[Math.floor(numbers.length / 2)];
const mib = (kib) => (kib / 1024).toFixed(1);

function check(name, kib, mostMiB) {
    const holds = kib <= mostMiB * 1024;
    failed += holds ? 0 : 1;
    console.log(`${name.padEnd(52)} ${mib(kib).padStart(6)} MiB, at most ${mostMiB}   ${holds ? "ok" : "failed"}`);
}

async function answers(port) {
    for (;;) {
        const isOpen = await new Promise((done) => {
            const socket = connect(port, "127.0.0.1", () => done(true)).on("error", () => done(false)).unref();
            setTimeout(() => socket.destroy(), 1000).unref();
        });
        if (isOpen) {
            return;
        }

        await pause(100);
    }
}

/** A node; its memory is read by `resident`, and what of it no file has by `own`. */
async function start(index, hasConsole) {
    const cluster = new Cluster(join(work, `${index}${hasConsole ? "with" : "without"}`), 1);
    const [pid] = cluster.start(`console.enabled=${hasConsole}`, "offsets.topic.num.partitions=6");
    await answers(cluster.port);
    return { cluster, resident: () => residentKiB(pid), own: () => ownKiB(pid) };
}

const nodes = { with: [], without: [] };
const browser = await launch();
try {
    for (let pair = 0; pair < pairs; pair++) {
        for (const hasConsole of pair % 2 === 0 ? [true, false] : [false, true]) {
            nodes[hasConsole ? "with" : "without"].push(await start(pair, hasConsole));
        }
    }

    await pause(idleMs);
    const before = nodes.with.map((node) => node.resident());
    const without = nodes.without.map((node) => node.resident());
    console.log(`without the console ${without.map(mib).join(" ")} MiB, with it ${before.map(mib).join(" ")}`);
    check("a console that nobody has opened", median(before) - median(without), 1);

    const looked = nodes.with.slice(0, 3);
    const records = Array.from({ length: 2000 }, (_, number) => `{"order":${number}}\n`).join("");
    const produce = ({ cluster }) => cluster.run(records, "produce", "--topic", "orders");
    looked.forEach((node) => {
        node.cluster.run("", "topics", "--create", "--topic", "orders", "--partitions", "3");
        produce(node);
    });
    await pause(openMs);
    const idle = looked.map((node) => [node.resident(), node.own()]);
    const more = [];
    for (const [index, node] of looked.entries()) {
        const opened = await Promise.all(pages.map(async (path) => {
            const one = await open(browser, node.cluster.console());
            await one.page.goto(path);
            return one;
        }));
        produce(node);
        await pause(openMs);
        more.push([node.resident() - idle[index][0], node.own() - idle[index][1]]);
        await Promise.all(opened.map((one) => one.close()));
    }

    console.log(`more with five pages open: ${more.map(([all, own]) => `${mib(all)} (${mib(own)} its own)`).join(", ")} MiB`);
    check("five open pages", median(more.map(([all]) => all)), 25);
} finally {
    await browser.close();
    [...nodes.with, ...nodes.without].forEach((node) => node.cluster.end());
}

process.exit(failed === 0 ? 0 : 1);
