import { generateKeyPairSync, randomBytes } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import Provider from "oidc-provider";
import { barriers, open, overflow } from "./browser.mjs";
import { Cluster } from "./cluster.mjs";

const client = { id: "console", secret: "secret & of the console" };

/** Single sign-on against a real OpenID provider, which has opaque access tokens and reports groups only in UserInfo. */
export async function sso({ browser, work, check, eventually, get }) {
    const cluster = new Cluster(join(work, "sso"), 1);
    const base = cluster.console();
    const audit = join(work, "sso-audit.log");
    const groups = new Map([["olga", ["operators"]], ["ann", ["analysts"]]]);
    const provider = await startProvider(base, groups);
    try {
        cluster.start("listeners=SASL_PLAINTEXT://127.0.0.1:{port}", "first-users=admin:secret", "authorizer.type=standard",
            "super.users=User:admin;Group:operators", "offsets.topic.num.partitions=1", `audit.file=${audit}`,
            `console.oidc.issuer=${provider.issuer}`, `console.oidc.client-id=${client.id}`, `console.oidc.client-secret=${client.secret}`,
            "console.oidc.user-claim=email");
        await eventually(() => get(base, "/session"), (session) => session.loginRequired);
        const tools = { browser, base, check, eventually, provider, groups };
        await asOperator(tools);
        await asAnalyst(tools);
        const login = /"principal":"User:ann@example.com".*single sign-on with groups analysts/;
        check("the audit log has the login and its groups", login.test(readFileSync(audit, "utf8")));
    } finally {
        provider.stop();
        cluster.end();
    }
}

/** Starts the provider on localhost, which is another site than the console's 127.0.0.1, so that SameSite applies. */
async function startProvider(base, groups) {
    const server = createServer().listen(0, "127.0.0.1");
    await once(server, "listening");
    const issuer = `http://localhost:${server.address().port}`;
    const state = { issuer, isDown: false, stop: () => server.close().closeAllConnections() };
    const page = (body) => `<!doctype html><title>Provider</title><link rel="icon" href="data:,">${body}`;
    const oidc = new Provider(issuer, {
        clients: [{
            client_id: client.id, client_secret: client.secret, token_endpoint_auth_method: "client_secret_post",
            grant_types: ["authorization_code", "refresh_token"],
            redirect_uris: [`${base}/api/v1/sso/callback`], post_logout_redirect_uris: [`${base}/`],
        }],
        jwks: { keys: [generateKeyPairSync("rsa", { modulusLength: 2048 }).privateKey.export({ format: "jwk" })] },
        cookies: { keys: [randomBytes(16).toString("hex")] },
        claims: { openid: ["sub"], email: ["email"], profile: ["groups"] },
        findAccount: (_, id) => groups.has(id)
            ? { accountId: id, claims: () => ({ sub: id, email: `${id}@example.com`, groups: groups.get(id) }) }
            : undefined,
        pkce: { required: () => true },
        issueRefreshToken: () => true,
        rotateRefreshToken: true,
        ttl: {
            IdToken: (_, token) => (token.available.sub === "ann" ? 10 : 600),
            AccessToken: 600, RefreshToken: 600, Session: 600, Grant: 600, Interaction: 600,
        },

        // The provider's own pages load a font from the Internet.
        renderError: (context, { error, error_description: description }) => void (context.body = page(`${error}: ${description}`)),
        features: {
            devInteractions: { enabled: false },
            rpInitiatedLogout: {
                logoutSource: (context, form) =>
                    void (context.body = page(`${form}<button form="op.logoutForm" name="logout" value="yes">Sign out</button>`)),
            },
        },
    });
    const serve = oidc.callback();
    server.on("request", async (request, response) => {
        if (state.isDown) {
            request.socket.destroy();
        } else if (!request.url.startsWith("/interaction/")) {
            serve(request, response);
        } else if (request.method === "GET") {
            response.setHeader("Content-Type", "text/html");
            response.end(page('<form method="post"><input name="account" aria-label="Account"><button>Continue</button></form>'));
        } else {
            const accountId = new URLSearchParams(await text(request)).get("account");
            const grant = new oidc.Grant({ accountId, clientId: client.id });
            grant.addOIDCScope("openid profile email");
            await oidc.interactionFinished(request, response, groups.has(accountId)
                ? { login: { accountId }, consent: { grantId: await grant.save() } }
                : { error: "access_denied", error_description: "<b>Unknown</b> account" });
        }
    });
    return state;
}

const button = (page) => page.getByRole("button", { name: "Log in with single sign-on" });

async function logIn(page, account) {
    await button(page).click();
    await page.getByLabel("Account").fill(account);
    await page.getByRole("button", { name: "Continue" }).click();
}

/** A member of a group in super.users creates topics, and ACLs for two other groups. */
async function asOperator({ browser, base, check, eventually, provider }) {
    const { page, complaints, close } = await open(browser, base);
    await page.goto("/");
    provider.isDown = true;
    await button(page).click();
    const outage = await page.getByRole("alert").innerText();
    check("an unreachable provider is named on the login page", outage.includes(`failed to reach the provider ${provider.issuer}`), outage);
    provider.isDown = false;

    await logIn(page, "nobody");
    const denial = await page.getByRole("alert").innerText();
    check("the provider's error is shown as text", denial.includes("access_denied (<b>Unknown</b> account)"), denial);
    const found = await barriers(page);
    await page.setViewportSize({ width: 390, height: 844 });
    check("the single sign-on page is accessible, and fits a phone", found.length === 0 && await overflow(page) <= 0, found.join("; "));
    await page.setViewportSize({ width: 1280, height: 800 });

    await logIn(page, "olga");
    await page.getByText("User:olga@example.com").waitFor();
    const { csrf } = await (await page.request.get("/api/v1/session")).json();
    const send = (path, data) => eventually(
        () => page.request.post(`/api/v1${path}`, { data, headers: { "X-CSRF-Token": csrf } }), (response) => response.ok(), 20);
    const acl = { resourceType: "TOPIC", patternType: "LITERAL", host: "*" };
    await send("/topics", { name: "orders", partitions: 1 });
    await send("/topics", { name: "salaries", partitions: 1 });
    await send("/acls", { ...acl, resourceName: "*", principal: "Group:analysts", operation: "READ", permission: "ALLOW" });
    await send("/acls", { ...acl, resourceName: "salaries", principal: "Group:interns", operation: "ALL", permission: "DENY" });

    await page.getByRole("button", { name: "Log out" }).click();
    await page.getByRole("button", { name: "Sign out" }).click();
    await button(page).click();
    await page.getByLabel("Account").waitFor();
    check("logging out ends both sessions", (await page.request.get("/api/v1/topics")).status() === 401);

    await page.goto("/");
    await page.getByLabel("User").fill("admin");
    await page.getByLabel("Password").fill("secret");
    await page.getByRole("button", { name: "Log in", exact: true }).click();
    await page.getByText("User:admin").waitFor();
    const others = complaints.filter((one) => !/status of 401/.test(one));
    check("a password still works, and the browser reports no error", others.length === 0, others.join("; "));
    await close();
}

/** Ann's ID tokens last ten seconds, so the console soon learns of changes at the provider. */
async function asAnalyst({ browser, base, check, eventually, groups }) {
    const { page, close } = await open(browser, base);
    const sessionUntil = (holds) => eventually(async () => (await page.request.get("/api/v1/session")).json(), holds, 20);
    await page.goto("/topics?q=r");
    await logIn(page, "ann");
    await page.getByRole("link", { name: "salaries" }).waitFor();
    check("a login returns to the requested page", page.url() === `${base}/topics?q=r`, page.url());
    const { csrf } = await (await page.request.get("/api/v1/session")).json();
    const deletion = await page.request.delete("/api/v1/topics/orders", { headers: { "X-CSRF-Token": csrf } });
    check("a group's ACL allows only its operation", deletion.status() === 403, await deletion.text());

    groups.set("ann", ["analysts", "interns"]);
    await sessionUntil((session) => session.groups.includes("interns"));
    await page.reload();
    await page.getByRole("link", { name: "orders" }).waitFor();
    const topics = await page.getByRole("table", { name: "Topics" }).getByRole("link").allInnerTexts();
    check("a new group's deny ACL applies without a new login", topics.join() === "orders", topics.join());

    groups.delete("ann");
    await sessionUntil((session) => session.principal === null);
    check("removing the account ends its session", (await page.request.get("/api/v1/topics")).status() === 401);
    await close();
}
