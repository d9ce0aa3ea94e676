import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { chromium } from "playwright-core";

const axe = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");

/** A Chromium that talks to nobody but the pages it is given. Its sandbox needs a user that isn't root. */
export const launch = () => chromium.launch({
    executablePath: process.env.CHROMIUM,
    chromiumSandbox: process.getuid?.() !== 0,
    args: ["--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update", "--disable-sync"],
});

/** A page that remembers what the browser complained about, refusals by the Content-Security-Policy among it, and what was transferred. */
export async function open(browser, base, options = {}) {
    const context = await browser.newContext({ baseURL: base, viewport: { width: 1280, height: 800 }, colorScheme: "light", permissions: ["clipboard-read", "clipboard-write"], ...options });
    const page = await context.newPage();
    page.setDefaultTimeout(30_000);
    const complaints = [];
    page.on("console", (message) => message.type() === "error" && complaints.push(`${message.text()} ${message.location().url}`));
    page.on("pageerror", (error) => complaints.push(`${error.message} at ${new URL(page.url()).pathname}`));
    page.on("dialog", (dialog) => {
        complaints.push(`a dialog: ${dialog.message()}`);
        void dialog.dismiss();
    });
    const wire = { bytes: 0, elsewhere: [] };
    const session = await context.newCDPSession(page);
    await session.send("Network.enable");
    session.on("Network.loadingFinished", ({ encodedDataLength }) => (wire.bytes += encodedDataLength));
    page.on("request", (request) => !request.url().startsWith(base) && !request.url().startsWith("data:") && wire.elsewhere.push(request.url()));
    return { page, complaints, wire, close: () => context.close() };
}

/** What axe-core calls serious or critical, with the first element of each. It runs beside the page, whose policy allows no script of others. */
export async function barriers(page) {
    await page.evaluate(axe);
    const { violations } = await page.evaluate(() => globalThis.axe.run(document, { resultTypes: ["violations"] }));
    return violations.filter(({ impact }) => impact === "serious" || impact === "critical").map(({ id, nodes }) => `${id}: ${nodes[0].target.join(" ")} ${nodes[0].failureSummary?.split("\n")[1]?.trim() ?? ""}`);
}

/** How many pixels of the page stand out at the right. */
export const overflow = (page) => page.evaluate(() => document.documentElement.scrollWidth - innerWidth);
