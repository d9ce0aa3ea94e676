import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { has, request, session } from "../api/client";
import { asProblem, useApi } from "../api/hooks";
import type { Quota, SecurityFeatures, Token, User } from "../api/types";
import { parts, route, useParam } from "../router";
import { bytes, count, duration, time } from "../ui/format";
import { Pager, usePage } from "../ui/paging";
import { ActionDialog, DeleteDialog, Field, Page, Show, Tabs } from "../ui/parts";
import { type Column, matcher, Search, Table } from "../ui/Table";
import { unitHint } from "../ui/units";
import { Acls } from "./Acls";
import { findGap, grant, GrantDialog, GrantFields, isEmpty, noGrants } from "./Grants";
import { AclsOff, AuthenticationOff, TokensOff } from "./SecurityOff";

/** Who may log in, who may do what, and how much. */
export function Security(): JSX.Element {
    const tabs = [
        { id: "acls", name: "ACLs", needs: "/acls" }, { id: "users", name: "Users", needs: "/users" }, { id: "quotas", name: "Quotas", needs: "/quotas" }, { id: "tokens", name: "Tokens", needs: "/tokens" },
    ].filter((tab) => has("GET", tab.needs)).map((tab, index) => ({ ...tab, link: index === 0 ? "/security" : route("security", tab.id) }));
    const now = parts.value[1] ?? tabs[0]?.id ?? "";
    const features = useApi<SecurityFeatures>("/security");
    const authenticates = session.value?.loginRequired === true;
    const mayGrant = features.data !== null && features.data.authorizer !== false && has("POST", "/acls/grant");
    return (
        <Page title="Security">
            <Tabs label="Security sections" now={now} tabs={tabs} />
            {now === "users" ? <>{!authenticates && <AuthenticationOff />}<Users mayGrant={mayGrant} /></>
                : now === "quotas" ? <Quotas /> : (
                <Show of={features}>{({ authorizer, delegationTokens }) => (now === "tokens"
                    ? (authenticates && delegationTokens !== false ? <Tokens /> : <TokensOff authenticates={authenticates} />)
                    : (authorizer !== false ? <Acls /> : <AclsOff authenticates={authenticates} />)
                )}</Show>
            )}
        </Page>
    );
}

function Users({ mayGrant }: { mayGrant: boolean }): JSX.Element {
    const loaded = usePage<User>("/users", "name");
    const [dialog, setDialog] = useState<{ act: "put" | "grant" | "delete"; user: string } | null>(null);
    const close = () => {
        setDialog(null);
        loaded.reload();
    };
    const mayPut = has("PUT", "/users/{name}");
    const columns: Column<User>[] = [
        { id: "name", head: "User", value: (user) => user.name, cell: (user) => user.name, title: (user) => user.name },
        { id: "mechanisms", head: "Mechanisms", cell: (user) => user.mechanisms.map((one) => `${one.mechanism} (${count(one.iterations)} iterations)`).join(", "), title: (user) => user.mechanisms.map((one) => one.mechanism).join(", ") },
        ...(mayGrant ? [{ id: "grant", head: "", width: 8.4, from: "medium" as const, cell: (user: User) =>
            <button type="button" class="small" onClick={() => setDialog({ act: "grant", user: user.name })}>Grant access</button> }] : []),
        ...(mayPut ? [{ id: "password", head: "", width: 9.2, from: "medium" as const, cell: (user: User) => <button type="button" class="small" onClick={() => setDialog({ act: "put", user: user.name })}>New password</button> }] : []),
        ...(has("DELETE", "/users/{name}") ? [{ id: "delete", head: "", width: 6, cell: (user: User) => <button type="button" class="small" onClick={() => setDialog({ act: "delete", user: user.name })}>Delete</button> }] : []),
    ];
    return (
        <>
            <div class="tools">
                <Search label="Search users" of="user" total={loaded.data?.total ?? 0} found={loaded.data?.found ?? 0} />
                <Pager of={loaded.data} />
                {mayPut && <button type="button" class="primary" onClick={() => setDialog({ act: "put", user: "" })}>Add a user</button>}
            </div>
            <Show of={loaded}>{({ rows, total }) => <Table label="Users" rows={rows} columns={columns} rowKey={(user) => user.name} sort="name"
                empty={total > 0 ? <p>No matching users.</p> : <><p><strong>There are no users yet.</strong></p><p>Users added here can authenticate on listeners that enable SCRAM.</p></>} />}</Show>
            {dialog?.act === "put" && <PutUser known={dialog.user} mayGrant={mayGrant} onClose={close} />}
            {dialog?.act === "grant" && <GrantDialog user={dialog.user} onClose={close} />}
            {dialog?.act === "delete" && <DeleteDialog kind="user" name={dialog.user} then="/security/users" onClose={close} loses="The user will no longer be able to authenticate. Existing connections stay open." work={() => request("DELETE", route("users", dialog.user))} />}
        </>
    );
}

/** Adds a user, or gives one that is known another password. */
function PutUser({ known, mayGrant, onClose }: { known: string; mayGrant: boolean; onClose: () => void }): JSX.Element {
    const [name, setName] = useState(known);
    const [password, setPassword] = useState("");
    const [mechanism, setMechanism] = useState("SCRAM-SHA-512");
    const [grants, setGrants] = useState(noGrants);
    const save = async () => {
        await request("PUT", route("users", name), { password, mechanism });
        if (!isEmpty(grants)) {
            await grant(`User:${name}`, grants).catch((error: unknown) => {
                throw new Error(`The user was saved, but without permissions: ${asProblem(error).message}`);
            });
        }
    };
    return (
        <ActionDialog title={known === "" ? "Add a user" : `New password for ${known}`} act="Save" onClose={onClose} work={save}
            ready={name !== "" && password !== "" && findGap(grants) === null}
            done={`Saved the password${isEmpty(grants) ? "" : " and permissions"} for ${name}`}>
            {known === "" && <Field label="User"><input value={name} autofocus autocomplete="off" onInput={(event) => setName(event.currentTarget.value)} /></Field>}
            <Field label="Password"><input type="password" value={password} autofocus={known !== ""} autocomplete="new-password" onInput={(event) => setPassword(event.currentTarget.value)} /></Field>
            <Field label="Mechanism"><select value={mechanism} onChange={(event) => setMechanism(event.currentTarget.value)}><option>SCRAM-SHA-512</option><option>SCRAM-SHA-256</option></select></Field>
            {known === "" && mayGrant && <GrantFields grants={grants} onChange={setGrants} />}
        </ActionDialog>
    );
}

/** `user alice, client reports` */
function entity({ entity: of }: Quota): string {
    const named = (kind: string, value: string | null | undefined) => (value === undefined ? [] : [value === null ? `default ${kind}` : `${kind} ${value}`]);
    return [...named("user", of.user), ...named("client", of.clientId), ...named("IP", of.ip)].join(", ");
}

const limits: Record<string, [string, (value: number) => string]> = {
    producer_byte_rate: ["Produce rate", (value) => `${bytes(value)}/s`],
    consumer_byte_rate: ["Fetch rate", (value) => `${bytes(value)}/s`],
    request_percentage: ["Request time", (value) => `${value} %`],
    controller_mutation_rate: ["Mutations", (value) => `${value}/s`],
    connection_creation_rate: ["Connections", (value) => `${value}/s`],
};

/** The quotas that only a user can have, each with the label of its input. */
const userLimits: Record<string, [string, (value: number) => string, string]> = {
    max_connections: ["Open connections", String, "Connections on each node"],
    max_queues: ["Queues", String, "Queues and entities"],
    max_partitions: ["Partitions", String, "Partitions"],
    max_memory_bytes: ["Memory", bytes, "Bytes on each node"],
    max_stored_bytes: ["Stored bytes", bytes, "Bytes on each node"],
};

function limitsOf(quota: Quota): string {
    return Object.entries(userLimits)
        .flatMap(([name, [head, format]]) => (quota.values[name] === undefined ? [] : [`${head}: ${format(quota.values[name])}`]))
        .join(", ");
}

function Quotas(): JSX.Element {
    const loaded = useApi<Quota[]>("/quotas");
    const [adds, setAdds] = useState(false);
    const [removed, setRemoved] = useState<Quota | null>(null);
    const [search] = useParam("q");
    const all = loaded.data ?? [];
    const rows = all.filter((quota) => matcher(search)(entity(quota)));
    const columns: Column<Quota>[] = [
        { id: "entity", head: "Entity", value: entity, cell: entity, title: entity },
        ...Object.entries(limits).map(([name, [head, format]], index): Column<Quota> => ({
            id: name, head, width: 8.6, number: true, ...(index > 1 ? { from: "wide" } : {}), value: (quota) => quota.values[name] ?? null, cell: (quota) => (quota.values[name] === undefined ? <span class="muted">no limit</span> : format(quota.values[name])),
        })),
        ...(all.some(limitsOf) ? [{ id: "limits", head: "Limits", value: limitsOf, cell: limitsOf, title: limitsOf }] : []),
        ...(has("PUT", "/quotas") ? [{ id: "remove", head: "", width: 6.3, cell: (quota: Quota) => <button type="button" class="small" onClick={() => setRemoved(quota)}>Remove</button> }] : []),
    ];
    return (
        <>
            <div class="tools">
                <Search label="Search quotas" of="quota" total={all.length} found={rows.length} />
                {has("PUT", "/quotas") && <button type="button" class="primary" onClick={() => setAdds(true)}>Set a quota</button>}
            </div>
            <Show of={loaded}>{() => <Table label="Quotas" rows={rows} columns={columns} rowKey={entity} sort="entity" empty={<p>{all.length > 0 ? "No matching quotas." : "No quotas are set."}</p>} />}</Show>
            {adds && <SetQuota onClose={() => { setAdds(false); loaded.reload(); }} />}
            {removed && (
                <ActionDialog title="Remove quota" act="Remove" danger onClose={() => { setRemoved(null); loaded.reload(); }} done="Quota removed"
                    work={() => request("PUT", "/quotas", { entity: removed.entity, set: {}, reset: Object.keys(removed.values) })}>
                    <p>This removes the quota for {entity(removed)}. Any default quota applies instead.</p>
                </ActionDialog>
            )}
        </>
    );
}

function SetQuota({ onClose }: { onClose: () => void }): JSX.Element {
    const [kind, setKind] = useState<"user" | "clientId" | "ip">("user");
    const [name, setName] = useState("");
    const [limit, setLimit] = useState("producer_byte_rate");
    const [value, setValue] = useState("");
    return (
        <ActionDialog title="Set a quota" act="Set" ready={value !== ""} onClose={onClose} done="Quota saved"
            work={() => request("PUT", "/quotas", { entity: { [kind]: name === "" ? null : name }, setWithUnits: { [limit]: value } })}>
            <div class="row">
                <Field label="Entity"><select value={kind} onChange={(event) => { const next = event.currentTarget.value as typeof kind; setKind(next); setLimit(next === "ip" ? "connection_creation_rate" : "producer_byte_rate"); }}>
                    <option value="user">user</option><option value="clientId">client ID</option><option value="ip">IP address</option>
                </select></Field>
                <Field label="Name" hint="Leave empty to set the default"><input value={name} autocomplete="off" onInput={(event) => setName(event.currentTarget.value)} /></Field>
            </div>
            <div class="row">
                <Field label="Quota type"><select value={limit} onChange={(event) => setLimit(event.currentTarget.value)}>
                    {Object.entries(limits).filter(([one]) => (one === "connection_creation_rate") === (kind === "ip")).map(([one, [head]]) => <option key={one} value={one}>{head}</option>)}
                    {kind === "user" && Object.entries(userLimits).map(([one, [head]]) => <option key={one} value={one}>{head}</option>)}
                </select></Field>
                <Field label={limit.endsWith("byte_rate") ? "Bytes per second" : limit === "request_percentage" ? "Percent of one CPU" : userLimits[limit]?.[2] ?? "Per second"}
                    hint={unitHint(limit)}>
                    <input autocomplete="off" value={value} onInput={(event) => setValue(event.currentTarget.value)} />
                </Field>
            </div>
        </ActionDialog>
    );
}

const tokens: Column<Token>[] = [
    { id: "id", head: "Token", value: (token) => token.id, cell: (token) => <code>{token.id}</code>, title: (token) => token.id },
    { id: "owner", head: "Owner", value: (token) => token.owner, cell: (token) => token.owner, title: (token) => token.owner },
    { id: "renewers", head: "Renewers", from: "wide", cell: (token) => token.renewers.join(", ") || "the owner" },
    { id: "issued", head: "Issued", width: 11, from: "wide", number: true, value: (token) => token.issuedMs, cell: (token) => time(token.issuedMs) },
    { id: "expires", head: "Expires in", width: 8, number: true, value: (token) => token.expiresMs, title: (token) => `${time(token.expiresMs)}, renewable until ${time(token.maxMs)}`, cell: (token) => duration(Math.max(0, token.expiresMs - Date.now())) },
];

function Tokens(): JSX.Element {
    const loaded = useApi<Token[]>("/tokens", 30_000);
    return <Show of={loaded}>{(all) => <Table label="Tokens" rows={all} columns={tokens} rowKey={(token) => token.id} sort="expires" empty={<><p><strong>There are no delegation tokens.</strong></p><p>Create a token with <code>actorbroker tokens</code>.</p></>} />}</Show>;
}
