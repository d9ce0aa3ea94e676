// The checks of tests/Suites/Console/run.
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { balancing } from "./balancing.mjs";
import { barriers, launch, open, overflow } from "./browser.mjs";
import { Cluster, root } from "./cluster.mjs";
import { Shop } from "./data.mjs";
import { demo } from "./demo.mjs";
import { flow } from "./flow.mjs";
import { jobs } from "./jobs.mjs";
import { links } from "./links.mjs";
import { logins } from "./logins.mjs";
import { connectors } from "./connectors.mjs";
import { mqtt } from "./mqtt.mjs";
import { queues } from "./queues.mjs";
import { schemas } from "./schemas.mjs";
import { sql } from "./sql.mjs";
import { hostileValues, losesNode, newcomer, tail } from "./stories.mjs";
import { paging, transfers, uncommitted } from "./transfers.mjs";
import { views } from "./views.mjs";

const work = process.argv[process.argv.indexOf("--work") + 1];
const short = process.argv.includes("--short");
const many = !short && !process.argv.includes("--pictures");
const pictures = join(root, "docs/console");
let passed = 0;
let failed = 0;

function check(name, holds, details = "") {
    holds ? passed++ : failed++;
    console.log(`${name.padEnd(64)} ${holds ? "ok" : `failed  ${details}`}`);
}

/** How long each part took, in seconds. */
const times = [];

/** Runs a part, which fails as one when it can't come to its end. */
async function part(name, work) {
    const started = performance.now();
    try {
        await work();
    } catch (error) {
        check(name, false, String(error.message ?? error).split("\n").slice(0, 6).join(" | "));
    }

    times.push([name, Math.round((performance.now() - started) / 1000)]);
}

/** Asks a console until it answers with something that fits. */
async function eventually(ask, fits, seconds = 90) {
    const deadline = Date.now() + seconds * 1000;
    for (;;) {
        const answer = await ask().catch((error) => error);
        if (!(answer instanceof Error) && fits(answer)) {
            return answer;
        }

        if (Date.now() > deadline) {
            throw new Error(`not so within ${seconds} s: ${JSON.stringify(answer)?.slice(0, 300)}`);
        }

        await new Promise((done) => setTimeout(done, 300));
    }
}

const get = async (base, path) => {
    const answer = await fetch(`${base}/api/v1${path}`, { signal: AbortSignal.timeout(20_000) });
    if (!answer.ok) {
        throw new Error(`${path} answered ${answer.status} ${await answer.text()}`);
    }

    return answer.json();
};

/** Each view: it shows its data without complaints, everybody can use it, and it fits on a phone. */
async function everyView(browser, base, routes) {
    const { page, complaints, wire, close } = await open(browser, base);
    for (const view of views) {
        if (!routes.has(view.route)) {
            console.log(`${view.name.padEnd(64)} absent: the API has no ${view.route}`);
            continue;
        }

        await part(`${view.name} shows its data`, async () => {
            complaints.length = 0;
            await page.setViewportSize({ width: 1280, height: 800 });
            await page.emulateMedia({ colorScheme: "light" });
            await page.goto(view.path);
            await page.locator(view.shows).first().waitFor();
            if (view.pick) {
                await page.locator(view.pick).click();
                await page.locator(view.opens).waitFor();
            }

            check(`${view.name} shows its data`, true);
            const found = await barriers(page);
            await picture(page, view.name, "light");
            await page.emulateMedia({ colorScheme: "dark" });
            found.push(...await barriers(page));
            await picture(page, view.name, "dark");
            check(`${view.name} keeps nobody out`, found.length === 0, found.join("; "));
            await page.setViewportSize({ width: 390, height: 844 });
            const over = await overflow(page);
            check(`${view.name} fits into 390 pixels`, over <= 0, `${over} pixels stand out`);
            check(`${view.name} pleases the browser`, complaints.length === 0, complaints.join("; "));
        });
    }

    check("nothing comes from elsewhere", wire.elsewhere.length === 0, wire.elsewhere.join(" "));
    await close();
}

async function picture(page, name, scheme) {
    if (!short) {
        mkdirSync(pictures, { recursive: true });
        await page.waitForFunction(() => document.querySelectorAll(".plot:not(.unmeasured)").length === document.querySelectorAll(".plot canvas").length);
        await page.mouse.move(0, 0);
        await page.screenshot({ path: join(pictures, `${name}-${scheme}.png`), animations: "disabled" });
    }
}

function compressPictures() {
    const files = readdirSync(pictures).filter((file) => file.endsWith(".png")).map((file) => join(pictures, file));
    execFileSync("pngquant", ["--force", "--ext", ".png", "--strip", "--speed", "1", "--quality", "60-95", ...files]);
    const bytes = files.reduce((sum, file) => sum + statSync(file).size, 0);
    check("the pictures are small enough to keep", bytes < 3e6, `${bytes} bytes`);
}

async function firstPage(browser, base) {
    const { page, wire, close } = await open(browser, base);
    await page.goto("/", { waitUntil: "load" });
    await page.locator("text=Throughput").waitFor();
    await page.waitForTimeout(500); // what is loaded late counts too
    check(`the first page takes ${Math.round(wire.bytes / 1024)} KiB`, wire.bytes < 300_000, `${wire.bytes} bytes`);
    await close();
}

/** How long the list of topics takes, in ms: the median of five. */
async function answerTime(base) {
    const took = [];
    for (let turn = 0; turn < 5; turn++) {
        const started = performance.now();
        await get(base, "/topics");
        took.push(performance.now() - started);
    }

    return Math.round(took.sort((a, b) => a - b)[2]);
}

/** The issue's bounds: 300 ms for the answer, 1 s until it is shown. */
async function manyTopics(browser, base, shop) {
    await shop.createMany(10_000, 2_000);
    await eventually(() => get(base, "/topics"), (topics) => topics.length >= 10_000 && topics.filter((topic) => topic.worstLag !== null).length >= 2_000, 300);
    const soon = await answerTime(base);
    check(`10,000 topics are answered within ${soon} ms as soon as they are there`, soon < 300);
    await eventually(() => get(base, "/nodes"), (nodes) => nodes.every((node) => node.cpuPercent !== null && node.cpuPercent < 40), 120); // they made 40,000 partitions a moment ago
    const later = await answerTime(base);
    check(`10,000 topics are answered within ${later} ms`, later < 300);
    const { page, close } = await open(browser, base);
    await page.goto("/");
    await page.locator("text=Throughput").waitFor();
    const shown = await page.evaluate(async () => {
        const started = performance.now();
        document.querySelector("a[href='/topics']").click();
        while (!document.querySelector("a[href='/topics/many-0']")) {
            await new Promise(requestAnimationFrame);
        }

        return Math.round(performance.now() - started);
    });
    check(`10,000 topics are shown within ${shown} ms`, shown < 1000);
    const slowest = await page.evaluate(async () => {
        let worst = 0;
        for (let last = performance.now(), at = 0; at < 60; at++) {
            scrollBy(0, 4000);
            await new Promise(requestAnimationFrame);
            worst = Math.max(worst, performance.now() - last);
            last = performance.now();
        }

        return Math.round(worst);
    });
    check(`scrolling through them draws each time within ${slowest} ms`, slowest < 100);
    await close();
}

const cluster = new Cluster(work);
const shop = new Shop(cluster);
const base = cluster.console();
const browser = await launch();

const flowOnItsOwnNode = () => part("the flow diagram", () => flow({ browser, work, check, eventually }));
const theDevices = () => part("MQTT clients are inspected and removed", () => mqtt({ browser, work, check, eventually }));
const theQueues = () => part("queues are inspected, replayed and purged", () => queues({ browser, work, check, eventually }));
const theJobs = () => part("the everyday jobs", () => jobs({ browser, work, check, eventually, get }));
const theDemo = (picturePath) => part("the demo", () => demo({ browser, check, picturePath }));

async function everything() {
    await part("the shop opens", () => shop.open());
    const api = await get(base, "/openapi.json");
    const routes = new Set(Object.keys(api.paths).map((path) => path.replace("/api/v1", "")));
    const stories = { browser, base, cluster, check, eventually, get: (path) => get(base, path) };
    await part("the first page", () => firstPage(browser, base));
    await part("a newcomer creates, fills, reads and deletes a topic", () => newcomer(stories));
    await part("hostile values do nothing", () => hostileValues(stories));
    await part("new records are followed", () => tail(stories));
    await part("older records are loaded", () => paging(stories));
    await part("records are imported, exported and copied", () => transfers(stories));
    await part("schemas are registered, used and deleted", () => schemas(stories));
    await part("a connector is created, repaired and deleted", () => connectors(stories));
    await part("SQL queries run, chart and stop", () => sql(stories));
    await part("a cluster link is created, switched and deleted", () => links(stories));
    await part("a cluster is rebalanced and shrunk", () => balancing(stories));
    await part("a group shows uncommitted partitions", () => uncommitted(stories));
    await flowOnItsOwnNode();
    await theQueues();
    await theDevices();
    await theJobs();
    await theDemo(short ? null : join(pictures, "demo.png"));
    if (!short) {
        await part("logins", () => logins({ browser, work, check, eventually, get, picture }));
    }

    // There is something to draw by now, or nearly.
    await part("the plots have values", () => eventually(() => get(base, "/history?subject=cluster&minutes=5"), ([cluster]) => cluster?.metrics.bytesIn?.filter((value) => value > 0).length >= (short ? 1 : 12), 240));
    await part("every view", () => everyView(browser, base, routes));
    await part("a node is lost and comes back", () => losesNode(stories, routes));
    if (!short) {
        compressPictures();
    }
}

async function onThreeNodes() {
    cluster.start("console.client-metrics=true", "audit.topic=audit", "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS",
        `connect.allowed-paths=${mkdtempSync(join(work, "files-"))}`, "connect.offset-flush-interval=200ms",
        "connect.offset-partitions=1", "connect.status-partitions=1",
        "offsets.topic.num.partitions=6", "transaction.state.log.num.partitions=3", "share.coordinator.state.topic.num.partitions=3");
    await eventually(() => get(base, "/session"), () => true);
    if (!process.argv.includes("--topics")) {
        await everything();
    }

    if (many) {
        await part("ten thousand topics", () => manyTopics(browser, base, shop));
    }
}

try {
    const only = {
        "--flow": flowOnItsOwnNode,
        "--queues": theQueues,
        "--mqtt": theDevices,
        "--jobs": theJobs,
        "--demo": () => theDemo(join(pictures, "demo.png")),
        "--logins": () => part("logins", () => logins({ browser, work, check, eventually, get, picture: () => {} })),
    };
    await (only[process.argv.at(-1)] ?? onThreeNodes)();
} catch (error) {
    check("the suite comes to its end", false, error.stack);
} finally {
    await browser.close();
    await shop.close();
    cluster.stop();
}

console.log(`took ${Math.round(process.uptime())} s: ${times.filter(([, seconds]) => seconds > 1).map(([name, seconds]) => `${name} ${seconds}`).join(", ")}`);
console.log(`${passed} passed, ${failed} failed`);
process.exit(failed === 0 && passed > 0 ? 0 : 1);
