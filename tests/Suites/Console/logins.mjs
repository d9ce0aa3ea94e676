import { join } from "node:path";
import { barriers, open, overflow } from "./browser.mjs";
import { Cluster } from "./cluster.mjs";
import { sso } from "./sso.mjs";

const admin = { user: "admin", password: "secret of admin" };
const clerk = { user: "clerk", password: "secret of clerk" };

/** A node of its own whose users have to log in, and may do what its ACLs say. */
export async function logins({ browser, work, check, eventually, get, picture }) {
    const cluster = new Cluster(join(work, "logins"), 1);
    const base = cluster.console();
    const isReady = () => eventually(() => get(base, "/session"), (session) => session.loginRequired);
    try {
        cluster.start("listeners=SASL_PLAINTEXT://127.0.0.1:{port}", "sasl.enabled.mechanisms=SCRAM-SHA-256,SCRAM-SHA-512", `first-users=${admin.user}:${admin.password}`,
            "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", `super.users=User:${admin.user}`, "offsets.topic.num.partitions=2");
        await isReady();
        await rules(browser, base, eventually);
        await ofClerk({ browser, base, check, eventually, picture });
        cluster.kill(1, "TERM");
        await eventually(() => get(base, "/session").then(() => false, () => true), (isGone) => isGone);
        cluster.set(1, "console.read-only=true");
        cluster.restart(1);
        await isReady();
        await readOnly({ browser, base, check, eventually });
    } finally {
        cluster.end();
    }

    await sso({ browser, work, check, eventually, get });
}

/** Whether something is there within ten seconds. */
const appears = (what) => what.waitFor({ timeout: 10_000 }).then(() => true, () => false);

/** Fills the form and sends it. */
async function logIn(page, { user, password }) {
    await page.getByLabel("User").fill(user);
    await page.getByLabel("Password").fill(password);
    await page.getByRole("button", { name: "Log in" }).click();
}

/** The administrator makes two topics, a user, and a rule that lets him read one of them. */
async function rules(browser, base, eventually) {
    const { page, close } = await open(browser, base);
    await page.goto("/");
    await logIn(page, admin);
    await page.getByRole("navigation", { name: "Views" }).waitFor();
    const send = async (method, path, data) => {
        const { csrf } = await (await page.request.get(`${base}/api/v1/session`)).json();
        const answer = await page.request.fetch(`${base}/api/v1${path}`, { method, data, headers: { "X-CSRF-Token": csrf } });
        if (!answer.ok()) {
            throw new Error(`${method} ${path}: ${answer.status()} ${await answer.text()}`);
        }

        return answer.json();
    };
    for (const name of ["counter", "ledger"]) {
        await send("POST", "/topics", { name, partitions: 1 });
        await send("POST", `/topics/${name}/messages`, { key: "first", value: `{"of":"${name}"}` });
    }

    await page.goto("/schemas");
    await page.getByRole("button", { name: "Register a schema" }).click();
    await page.getByRole("dialog").getByLabel("Subject").fill("ledger-value");
    await page.getByRole("button", { name: "Check compatibility" }).click();
    await page.getByRole("button", { name: "Register", exact: true }).click();
    await page.getByRole("heading", { name: "ledger-value" }).waitFor();

    await send("PUT", `/users/${clerk.user}`, { password: clerk.password });
    await send("POST", "/acls", { resourceType: "TOPIC", resourceName: "counter", patternType: "LITERAL", principal: `User:${clerk.user}`, host: "*", operation: "READ", permission: "ALLOW" });
    await eventually(() => send("GET", `/acls/why?principal=User:${clerk.user}&operation=READ&resourceType=TOPIC&resourceName=counter`), (right) => right.allowed);
    await close();
}

/** Who may read one topic sees that one, and changes nothing. */
async function ofClerk({ browser, base, check, eventually, picture }) {
    const { page, complaints, close } = await open(browser, base);
    const readsRecord = () => eventually(async () => { // one that waited too long for the node says so, and is not asked again
        await page.goto("/topics/counter/messages");
        return appears(page.getByRole("table", { name: "Records" }).getByText("first"));
    }, (isThere) => isThere);
    const refused = () => complaints.splice(0).filter((one) => !/status of 40[13]/.test(one)); // the browser notes each refusal
    await page.goto("/topics");
    await page.getByRole("heading", { name: "Log in" }).waitFor();
    const found = await barriers(page);
    await picture(page, "login", "light");
    await page.emulateMedia({ colorScheme: "dark" });
    found.push(...await barriers(page));
    await picture(page, "login", "dark");
    await page.emulateMedia({ colorScheme: "light" });
    await page.setViewportSize({ width: 390, height: 844 });
    check("the login keeps nobody out, and fits into 390 pixels", found.length === 0 && await overflow(page) <= 0, found.join("; "));
    await page.setViewportSize({ width: 1280, height: 800 });

    await logIn(page, { ...clerk, password: "secret of admin" });
    await page.getByRole("alert").waitFor();
    check("a wrong password is refused", await page.getByRole("heading", { name: "Log in" }).isVisible(), await page.getByRole("alert").innerText());

    await logIn(page, clerk);
    await page.getByRole("link", { name: "counter" }).waitFor();
    const topics = await page.getByRole("table", { name: "Topics" }).getByRole("link").allInnerTexts();
    check("a user sees the topic that he may read, and no other", topics.join() === "counter", topics.join());
    await page.goto("/topics/ledger");
    await page.getByRole("alert").waitFor();
    check("a user does not see others by their address", !(await page.locator("main").innerText()).includes("Offsets"));
    await readsRecord();

    await page.getByRole("button", { name: "Delete", exact: true }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByLabel(/Type its name/).fill("counter");
    await dialog.getByRole("button", { name: "Delete" }).click();
    const reason = await dialog.getByRole("alert").innerText();
    await dialog.getByRole("button", { name: "Cancel" }).click();
    await readsRecord();
    check("a user cannot delete what he may only read", /authori[sz]/i.test(reason), reason);

    await page.getByRole("button", { name: "Log out" }).click();
    await page.getByRole("heading", { name: "Log in" }).waitFor();
    await page.goto("/topics/counter/messages");
    await page.getByRole("heading", { name: "Log in" }).waitFor();
    const others = refused();
    check("who has logged out sees nothing", others.length === 0, others.join("; "));
    await close();
}

/** A console that only shows offers nothing else, not even to an administrator. */
async function readOnly({ browser, base, check, eventually }) {
    const { page, close } = await open(browser, base);
    await page.goto("/topics/ledger");
    await page.getByLabel("User").waitFor();
    await eventually(async () => {
        if (await page.getByLabel("User").isVisible()) {
            await logIn(page, admin);
        }

        return appears(page.getByRole("table", { name: "Partitions" }));
    }, (isIn) => isIn);
    const buttons = await page.getByRole("main").getByRole("button", { name: /Delete|Add|Create|Produce/ }).count();
    const { csrf } = await (await page.request.get(`${base}/api/v1/session`)).json();
    const answer = await page.request.delete(`${base}/api/v1/topics/ledger`, { headers: { "X-CSRF-Token": csrf } });
    check("a console that only shows changes nothing", buttons === 0 && answer.status() === 403 && (await answer.json()).error === "READ_ONLY", `${buttons} buttons, status ${answer.status()}`);
    await page.goto("/topics/ledger/messages");
    await page.getByRole("button", { name: "Export" }).waitFor();
    const statuses = await Promise.all(["export", "import", "copy"].map(async (action) =>
        (await page.request.post(`${base}/api/v1/topics/ledger/${action}`, { data: {}, headers: { "X-CSRF-Token": csrf } })).status()));
    const writes = await page.getByRole("button", { name: /Import|Copy to/ }).count();
    check("a read-only console exports, but does not import or copy", writes === 0 && statuses.join() === "200,403,403", statuses.join());
    await page.goto("/schemas/ledger-value");
    await page.getByRole("button", { name: "Check a change" }).click();
    await page.getByRole("button", { name: "Check compatibility" }).click();
    await page.getByText("Compatible", { exact: true }).waitFor();
    const changes = await page.locator("button", { hasText: /Register|Delete|Set / }).count();
    const deletion = await page.request.delete(`${base}/registry/subjects/ledger-value`, { headers: { "X-CSRF-Token": csrf } });
    check("a read-only console checks schemas, but does not change them", changes === 0 && deletion.status() === 403);
    await close();
}
