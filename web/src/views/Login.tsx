import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { loginNeeded, query, request, session } from "../api/client";
import { forget, useAction } from "../api/hooks";
import { Failure, Field } from "../ui/parts";

/** Offers single sign-on, and asks for one of the cluster's own users or a token. */
export function Login({ done }: { done: () => void }): JSX.Element {
    const { busy, problem, run } = useAction();
    const ways = session.value?.mayLogIn ?? ["password"];
    const [byToken, setByToken] = useState(!ways.includes("password") && ways.includes("token"));
    const [user, setUser] = useState("");
    const [secret, setSecret] = useState("");
    const { ssoUrl, ssoError } = session.value ?? {};
    const submit = (event: Event) => {
        event.preventDefault();
        void run(async () => {
            await request("POST", "/session", byToken ? { token: secret.trim() } : { user, password: secret });
            forget();
            loginNeeded.value = false;
            done();
        });
    };
    return (
        <main class="login">
            <form onSubmit={submit}>
                <p class="brand"><img src="/icon.svg" alt="" />ActorBroker</p>
                <h1>Log in</h1>
                {ssoUrl && <SingleSignOn url={ssoUrl} error={ssoError ?? null} />}
                <p class="muted">
                    {ssoUrl ? "Or enter" : "Enter"}
                    {byToken
                        ? " a token from your identity provider."
                        : " your cluster credentials. The cluster's ACLs determine your permissions."}
                </p>
                {!byToken && <Field label="User"><input value={user} autocomplete="username" autofocus={!ssoUrl} required onInput={(event) => setUser(event.currentTarget.value)} /></Field>}
                <Field label={byToken ? "Token" : "Password"}>
                    <input type="password" value={secret} autocomplete={byToken ? "off" : "current-password"} required onInput={(event) => setSecret(event.currentTarget.value)} />
                </Field>
                {problem && <Failure problem={problem} />}
                <button type="submit" class={ssoUrl ? "" : "primary"} disabled={busy}>{busy ? "Working…" : "Log in"}</button>
                {ways.includes("password") && ways.includes("token") && (
                    <button type="button" class="link" onClick={() => setByToken(!byToken)}>{byToken ? "Use a password" : "Use a token"}</button>
                )}
                {ways.includes("certificate") && <p class="muted">If your browser presents a client certificate, you are logged in automatically.</p>}
            </form>
        </main>
    );
}

/** Navigates instead of submitting a form, because the page's form-action policy would block the redirect to the provider. */
function SingleSignOn({ url, error }: { url: string; error: string | null }): JSX.Element {
    const start = () => location.assign(url + query({ return: location.pathname + location.search }));
    return (
        <>
            {error && <Failure problem={{ error: "SSO_FAILED", message: error }} />}
            <button type="button" class="primary" autofocus onClick={start}>Log in with single sign-on</button>
        </>
    );
}
