import { mkdirSync, mkdtempSync } from "node:fs";
import { join } from "node:path";
import { barriers, open, overflow } from "./browser.mjs";
import { Cluster, root } from "./cluster.mjs";

const hostile = "<img src=x onerror=alert(1)> #1";

/** The flow diagram, a topic's connections and the way to a failure, on a node of its own that has no security. */
export async function flow({ browser, work, check, eventually }) {
    const directory = join(work, "flow");
    mkdirSync(directory);
    const node = new Cluster(directory, 1);
    node.start(`connect.allowed-paths=${mkdtempSync(join(work, "files-"))}`, "connect.restart-backoff-max=0", "connect.offset-partitions=1",
        "connect.status-partitions=1", "offsets.topic.num.partitions=1");
    const { page, complaints, close } = await open(browser, node.console());
    const inspect = async (view) => {
        await page.screenshot({ path: join(root, `artifacts/console/flow-${view}.png`), fullPage: true });
        complaints.push(...await barriers(page), ...await overflow(page) > 0 ? [`${view} is too wide`] : []);
    };
    try {
        await fill(node, eventually);
        for (const story of [diagram, topicPage, failure, largeGraph, withoutSecurity]) {
            await story({ page, check, inspect });
        }

        check("the flow pages work without browser errors or barriers", complaints.length === 0, complaints.join("; "));
    } finally {
        await close();
        node.end();
    }
}

/** A producer with a hostile client id, a schema, a group that lags, and a sink that fails. */
async function fill(node, eventually) {
    const send = (method, path, body) => eventually(
        () => fetch(node.console() + path, { method, headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) }),
        (response) => response.ok);
    await send("POST", "/registry/subjects/orders-value/versions", { schemaType: "JSON", schema: '{"type":"object"}' });
    node.run('{"item":"pear"}\n'.repeat(500), "produce", "--topic", "orders", "--command-property", `client.id=${hostile}`);
    node.run("", "consume", "--topic", "orders", "--group", "billing", "--from-beginning", "--max-messages", "1");
    await send("PUT", "/connect/connectors/archive/config", { "connector.class": "FileStreamSink", "file": "out.txt", "topics": "orders" });
}

async function failure({ page, check }) {
    await page.goto("/");
    const finding = page.locator(".health li", { hasText: "connector archive has failed" });
    await finding.waitFor();
    check("the overview reports a failed connector once", (await page.locator(".health").innerText()).split("has failed").length === 2);
    await finding.getByRole("link").click();
    await page.getByText("Task 0 failed.").waitFor();
}

async function diagram({ page, check, inspect }) {
    const card = (name) => page.getByRole("list", { name: "Objects" }).getByRole("link", { name, exact: true });
    await page.goto("/flow");
    await Promise.all([hostile, "orders", "orders-value", "billing"].map((name) => card(name).waitFor()));
    await page.locator(".flow-card.critical", { hasText: "archive" }).waitFor();
    await page.locator(".flow-card", { hasText: /billing.*Reads orders.*lag of 499 records/ }).waitFor();
    check("the diagram has no internal topic and no markup from names",
        await page.locator(".flow img").count() === 0 && !(await page.locator("main").innerText()).includes("_actorbroker"));
    await inspect("light");
    await page.emulateMedia({ colorScheme: "dark" });
    await page.setViewportSize({ width: 390, height: 844 });
    await inspect("dark-narrow");
    await page.emulateMedia({ colorScheme: "light" });
    await page.setViewportSize({ width: 1280, height: 800 });
    await card("orders").focus();
    await page.keyboard.press("Enter");
}

async function topicPage({ page, check, inspect }) {
    await page.getByRole("list", { name: "Read by" }).getByRole("link", { name: "billing" }).waitFor();
    await page.getByRole("list", { name: "Schema" }).getByRole("link", { name: "orders-value" }).waitFor();
    await inspect("topic");
    await page.getByRole("list", { name: "Written by" }).getByRole("link", { name: hostile }).click();
    const writer = await page.getByRole("table", { name: "Writers" }).getByRole("row").filter({ hasText: hostile }).innerText();
    check("a topic's writer has its principal and address", /User:ANONYMOUS\s+127\.0\.0\.1/.test(writer), writer);
    await page.getByRole("link", { name: "Query in SQL" }).click();
    await page.locator(".sql-result").getByText("pear").first().waitFor();
}

/** FlowTests creates 2,000 real topics. Here the response is generated, which saves that time. */
async function largeGraph({ page, check, inspect }) {
    const numbers = Array.from({ length: 2000 }, (_, at) => at);
    const node = (kind, name) => ({ id: `${kind}:${name}`, kind, name });
    const nodes = [node("producer", "hub"), ...numbers.flatMap((at) => [node("topic", `t${at}`), node("group", `g${at}`)])];
    const edges = numbers.flatMap((at) => [
        { from: "producer:hub", to: `topic:t${at}`, kind: "writes" }, { from: `topic:t${at}`, to: `group:g${at}`, kind: "reads", lag: at },
    ]);
    await page.route(/\/api\/v1\/flow\b/, (route) => route.fulfill({ json: { nodes, edges, omissions: [], pending: false } }));
    await page.goto("/flow");
    await page.getByText("Showing 17 of 4,001 objects, starting from hub").waitFor();
    await page.getByRole("button", { name: "+1,992" }).press("Enter");
    await page.getByText("Showing 29 of 4,001 objects").waitFor();
    await inspect("large");
    await page.keyboard.type("/t1234");
    await page.getByText("1 match in").waitFor();
    await page.keyboard.press("Enter");
    await page.getByText("starting from t1234").waitFor();
    check("a search among 2,000 topics draws one lineage", await page.locator(".flow-card").count() === 3);
}

async function withoutSecurity({ page, check, inspect }) {
    await page.getByRole("link", { name: "Security" }).click();
    for (const [tab, setting] of [["ACLs", "authorizer.class.name="], ["Users", "SASL_PLAINTEXT"], ["Tokens", "token.secret.key="]]) {
        await page.getByRole("navigation", { name: "Security sections" }).getByRole("link", { name: tab }).click();
        await page.locator(".explanation pre", { hasText: setting }).waitFor();
        check(`without security, ${tab} has an explanation and no error`, await page.getByRole("alert").count() === 0);
    }

    await inspect("security");
}
