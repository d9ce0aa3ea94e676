import { join } from "node:path";
import { barriers, open, overflow } from "./browser.mjs";
import { Cluster, root } from "./cluster.mjs";

/** Runs every balancing operation on a separate cluster, whose only topic starts on node 1. */
export async function balancing(story) {
    const cluster = new Cluster(join(story.cluster.work, "balancing"));
    cluster.start();
    try {
        await operate(story, cluster);
    } finally {
        cluster.end();
    }
}

async function operate({ browser, check, eventually }, cluster) {
    const { page, complaints, close } = await open(browser, cluster.console());
    const dialog = page.getByRole("dialog");
    const get = async (path) => (await fetch(`${cluster.console()}/api/v1${path}`)).json();
    const click = (name, within = page) => within.getByRole("button", { name, exact: true }).click();
    const confirm = async (name) => {
        await click(name);
        await click(name, dialog);
    };
    const state = (title, name) => page.getByRole("region", { name: title }).getByText(name, { exact: true }).waitFor({ timeout: 90_000 });
    const partitions = (fit) => eventually(() => get("/topics/orders"), (topic) => fit(topic.partitions));
    const inspect = async (view) => {
        complaints.push(...await barriers(page));
        await page.screenshot({ path: join(root, `artifacts/console/balancing-${view}.png`) });
        await page.setViewportSize({ width: 390, height: 844 });
        complaints.push(...await overflow(page) > 0 ? [`${view} is too wide`] : []);
        await page.setViewportSize({ width: 1280, height: 800 });
    };
    const configure = (...change) => cluster.run("", "configs", "--alter", "--entity-type", "brokers", "--entity-name", "1", ...change);

    await eventually(() => get("/nodes"), (nodes) => nodes.length === 3 && nodes.every((node) => node.alive && !node.fenced));
    cluster.run("", "topics", "--create", "--topic", "orders", "--replica-assignment", "1,1,1,1,1,1",
        "--config", "min.insync.replicas=1", "--config", "leader.replication.throttled.replicas=*");
    const records = Array.from({ length: 3000 }, (_, key) => `${key}\t${"x".repeat(10_000)}\n`).join("");
    cluster.run(records, "produce", "--topic", "orders", "--property", "parse.key=true");

    await page.goto("/nodes/1");
    await click("Maintenance");
    await page.getByText("The operation cannot run").waitFor();
    await inspect("refusal");

    // The throttle keeps the moves running until they are canceled.
    configure("--add-config", "leader.replication.throttled.rate=1000");
    await page.goto("/nodes");
    await click("Rebalance");
    await page.getByText("The plan changes 4 partitions").waitFor();
    await inspect("preview");
    await confirm("Start");
    await eventually(() => get("/reassignments"), (moves) => moves.length > 0);
    await page.reload();
    await state("Rebalance the cluster", "running");
    await inspect("progress");
    await confirm("Cancel operation");
    await state("Rebalance the cluster", "canceled");
    await dialog.waitFor({ state: "detached" });
    check("canceling a rebalance reverts its moves", (await get("/reassignments")).length === 0);

    configure("--delete-config", "leader.replication.throttled.rate");
    await confirm("Start");
    await state("Rebalance the cluster", "completed");
    await partitions((all) => all.filter(({ leader }) => leader === 1).length === 2);

    await page.goto("/topics/orders");
    await click("Replication factor");

    // The audit log's three replicas would keep the cluster from shrinking to two nodes.
    for (const topic of ["orders", "__audit"]) {
        await page.getByLabel("Topic", { exact: true }).fill(topic);
        await page.getByLabel("New replication factor").fill("2");
        await confirm("Start");
        await state(`Set the replication factor of ${topic} to 2`, "completed");
    }

    await page.goto("/balancing/maintenance");
    await page.getByLabel("3", { exact: true }).check();
    await confirm("Start");
    await state("Start maintenance of node 3", "completed");
    await partitions((all) => all.every(({ leader }) => leader !== 3));
    await confirm("End maintenance");
    await dialog.waitFor({ state: "detached" });

    await page.goto("/nodes/3");
    await click("Decommission");
    await confirm("Start");
    await state("Decommission node 3", "completed");
    await partitions((all) => all.every(({ replicas }) => replicas.length === 2 && !replicas.includes(3)));
    await inspect("done");
    check("a cluster is rebalanced and shrunk without browser errors", complaints.length === 0, complaints.join(" | "));
    await close();
}
