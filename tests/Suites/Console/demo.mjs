import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";
import { barriers, open } from "./browser.mjs";
import { root } from "./cluster.mjs";

const program = process.env.ACTORBROKER ?? join(root, "artifacts/actorbroker/actorbroker");

/** Follows the demo's first and last suggestions: views the flow page, breaks the sink, and finds it from the overview. */
export async function demo({ browser, check, picturePath }) {
    const node = spawn(program, ["demo", "--port", "0", "--console-port", "0", "--json"], { stdio: ["ignore", "pipe", "inherit"] });
    const exited = once(node, "exit");
    let ready;
    try {
        const [line] = await once(createInterface(node.stdout), "line", { signal: AbortSignal.timeout(120_000) });
        ready = JSON.parse(line);
        await explore({ browser, check, picturePath, ready });
    } finally {
        node.kill("SIGINT");
        await exited;
    }

    check("the demo stops with 0 and deletes its directory", node.exitCode === 0 && !existsSync(ready.directory), `${node.exitCode}`);
}

async function explore({ browser, check, picturePath, ready }) {
    const { page, complaints, close } = await open(browser, ready.console, { viewport: { width: 1600, height: 560 } });
    const main = page.getByRole("main");
    await page.goto(ready.suggestions[0].action);
    const names = ["checkout", "orders", "archive", "billing", "mailer", "dlq.invoices", "bestsellers", "till_orders", "queue.packing"];
    for (const name of names) {
        await main.getByText(name, { exact: true }).first().waitFor();
    }

    const found = await barriers(page);
    if (picturePath) {
        await page.waitForTimeout(25_000); // rates and lag need a few samples
        await page.screenshot({ path: picturePath, animations: "disabled" });
    }

    const env = { ...process.env, PATH: `${dirname(program)}:${process.env.PATH}` };
    const [code] = await once(spawn(ready.suggestions[4].action, { shell: true, env, stdio: "inherit" }), "exit");
    check("the demo's last suggestion writes a bad record", code === 0);

    await page.goto("/");
    const finding = page.locator(".health li", { hasText: "connector archive has failed" }).getByRole("link");
    await finding.waitFor({ timeout: 60_000 });
    found.push(...await barriers(page));
    await finding.click();
    await page.getByText("Task 0 failed.").waitFor();
    check("one click leads from the overview to the failed connector", page.url().endsWith("/connectors/archive"), page.url());
    found.push(...await barriers(page));
    check("the demo's pages are accessible", found.length === 0, found.join("; "));
    check("the demo's pages work without browser errors", complaints.length === 0, complaints.join("; "));
    await close();
}
