import type { ComponentChildren, JSX } from "preact";
import { Copy } from "../ui/parts";

/** Explains a disabled security feature, with the node settings that enable it. */
function Explanation({ title, settings, manual, children }: {
    title: string; settings: string[]; manual: string; children: ComponentChildren;
}): JSX.Element {
    const text = settings.join("\n");
    return (
        <div class="explanation" role="note">
            <h2>{title}</h2>
            <p>{children}</p>
            <pre class="text">{text}</pre>
            <p class="muted">
                <Copy text={() => text}>Copy the settings</Copy> Pass them with <code>--set</code> or <code>--properties</code>.
                See <code>docs/operations/{manual}.md</code>.
            </p>
        </div>
    );
}

const sasl = ["listeners=SASL_PLAINTEXT://127.0.0.1:9092", "sasl.enabled.mechanisms=SCRAM-SHA-512"];

export const AclsOff = ({ authenticates }: { authenticates: boolean }): JSX.Element => (
    <Explanation title="ACLs are turned off" manual="authorization"
        settings={["authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:admin"]}>
        This node has no authorizer, so every client has full access. To enforce ACLs,
        {!authenticates && <> first <a href="/security/users">add a user and turn on authentication</a>. Then</>} name
        a super user and restart all nodes with these settings:
    </Explanation>
);

export const AuthenticationOff = (): JSX.Element => (
    <Explanation title="Authentication is turned off" manual="authentication" settings={sasl}>
        Clients connect without a password, so the users below have no effect yet. Add a user now, then restart the node with a
        SASL listener. Use <code>SASL_SSL</code> for an address that other machines can reach.
    </Explanation>
);

export const TokensOff = ({ authenticates }: { authenticates: boolean }): JSX.Element => (
    <Explanation title="Delegation tokens are turned off" manual="authentication"
        settings={[...authenticates ? [] : sasl, "delegation.token.secret.key=A_LONG_RANDOM_SECRET"]}>
        A delegation token lets a job authenticate as a user for a limited time. To use tokens,
        {!authenticates && <> first <a href="/security/users">add a user</a>. Then</>} restart all nodes with these settings, and
        the same secret:
    </Explanation>
);
