import type { JSX } from "preact";
import { useMemo, useState } from "preact/hooks";
import { has, query, request } from "../api/client";
import { useAction, useApi } from "../api/hooks";
import type { Acl, Why } from "../api/types";
import { useParam } from "../router";
import { ActionDialog, Copy, Failure, Field, Section, Show, Tag } from "../ui/parts";
import { type Column, matcher, Search, Table } from "../ui/Table";

const resources = ["TOPIC", "GROUP", "CLUSTER", "TRANSACTIONAL_ID", "DELEGATION_TOKEN", "USER"];
const operations = ["READ", "WRITE", "CREATE", "DELETE", "ALTER", "DESCRIBE", "CLUSTER_ACTION", "DESCRIBE_CONFIGS", "ALTER_CONFIGS", "IDEMPOTENT_WRITE", "ALL"];
const word = (name: string): string => name.toLowerCase().replace(/_/g, " ");
const rule = (acl: Acl): string => [acl.permission, acl.principal, acl.host, acl.operation, acl.resourceType, acl.patternType, acl.resourceName].join(" ");
const where = (acl: Acl): string => `${word(acl.resourceType)} ${acl.patternType === "PREFIXED" ? `${acl.resourceName}…` : acl.resourceName}`;

/** The rules as a table, and which of them decides. */
export function Acls(): JSX.Element {
    const loaded = useApi<Acl[]>("/acls");
    const [search] = useParam("q");
    const [dialog, setDialog] = useState<"add" | Acl | null>(null);
    const all = loaded.data ?? [];
    const rows = useMemo(() => all.filter((acl) => matcher(search)(rule(acl))), [all, search]);
    const close = () => {
        setDialog(null);
        loaded.reload();
    };
    const columns: Column<Acl>[] = [
        { id: "permission", head: "Rule", width: 5.6, value: (acl) => acl.permission, cell: (acl) => <Tag level={acl.permission === "DENY" ? "critical" : "ok"}>{word(acl.permission)}</Tag> },
        { id: "principal", head: "Who", value: (acl) => acl.principal, title: (acl) => acl.principal, cell: (acl) => acl.principal },
        { id: "operation", head: "May", width: 9, value: (acl) => acl.operation, cell: (acl) => word(acl.operation) },
        { id: "resource", head: "On", value: where, title: where, cell: where },
        { id: "host", head: "From", width: 9, from: "wide", value: (acl) => acl.host, cell: (acl) => (acl.host === "*" ? "anywhere" : acl.host) },
        ...(has("DELETE", "/acls") ? [{ id: "delete", head: "", width: 6, from: "medium" as const, cell: (acl: Acl) => <button type="button" class="small" onClick={() => setDialog(acl)}>Delete</button> }] : []),
    ];
    return (
        <>
            {has("GET", "/acls/why") && <Ask />}
            <Section title="Rules">
                <div class="tools">
                    <Search label="Search rules" of="rule" total={all.length} found={rows.length} />
                    {has("POST", "/acls") && <button type="button" class="primary" onClick={() => setDialog("add")}>Add a rule</button>}
                </div>
                <Show of={loaded}>{() => <Table label="ACLs" rows={rows} columns={columns} rowKey={rule} sort="principal" empty={all.length > 0 ? <p>No rule matches.</p> : <><p><strong>There are no rules.</strong></p><p>Without an authorizer everybody may do everything; with one, only super users.</p></>} />}</Show>
            </Section>
            {dialog === "add" && <Add onClose={close} />}
            {dialog !== null && dialog !== "add" && (
                <ActionDialog title="Delete the rule" act="Delete" danger onClose={close} done="The rule is deleted" work={() => request("DELETE", "/acls", dialog)}>
                    <p>{dialog.permission === "ALLOW" ? "Then" : "Then nothing forbids that"} {dialog.principal} {dialog.permission === "ALLOW" ? `may ${word(dialog.operation)} on ${where(dialog)} only if another rule allows it.` : `does ${word(dialog.operation)} on ${where(dialog)}, if a rule allows it.`}</p>
                </ActionDialog>
            )}
        </>
    );
}

const Options = ({ of }: { of: readonly string[] }): JSX.Element => <>{of.map((one) => <option key={one} value={one}>{word(one)}</option>)}</>;

/** "Who may do this, and by which rule?" */
function Ask(): JSX.Element {
    const [principal, setPrincipal] = useState("");
    const [operation, setOperation] = useState("READ");
    const [resourceType, setResourceType] = useState("TOPIC");
    const [resourceName, setResourceName] = useState("");
    const [answer, setAnswer] = useState<Why | null>(null);
    const { busy, problem, run } = useAction();
    const full = principal.includes(":") ? principal : `User:${principal}`;
    const submit = (event: Event) => {
        event.preventDefault();
        setAnswer(null);
        void run(async () => setAnswer(await request<Why>("GET", `/acls/why${query({ principal: full, host: "127.0.0.1", operation, resourceType, resourceName: resourceType === "CLUSTER" ? "kafka-cluster" : resourceName })}`)));
    };
    return (
        <Section title="May somebody do this?">
            <form class="tools" onSubmit={submit}>
                <Field label="User"><input value={principal} required autocomplete="off" placeholder="alice" onInput={(event) => setPrincipal(event.currentTarget.value)} /></Field>
                <Field label="May"><select value={operation} onChange={(event) => setOperation(event.currentTarget.value)}><Options of={operations} /></select></Field>
                <Field label="On"><select value={resourceType} onChange={(event) => setResourceType(event.currentTarget.value)}><Options of={resources} /></select></Field>
                {resourceType !== "CLUSTER" && <Field label="Named"><input value={resourceName} required autocomplete="off" placeholder="orders" onInput={(event) => setResourceName(event.currentTarget.value)} /></Field>}
                <button type="submit" disabled={busy}>Ask</button>
            </form>
            {problem && <Failure problem={problem} />}
            {answer && (
                <div class={`health ${answer.allowed ? "" : "critical"}`} role="status">
                    <p>{answer.allowed ? "Yes" : "No"}: {answer.sentence}</p>
                    {answer.rule && <div class="muted">By the rule: {word(answer.rule.permission)} {answer.rule.principal} {word(answer.rule.operation)} on {where(answer.rule)}</div>}
                    {answer.command && <div>This would allow it: <code>{answer.command}</code> <Copy text={() => answer.command ?? ""}>Copy</Copy></div>}
                </div>
            )}
        </Section>
    );
}

function Add({ onClose }: { onClose: () => void }): JSX.Element {
    const [acl, setAcl] = useState<Acl>({ resourceType: "TOPIC", resourceName: "", patternType: "LITERAL", principal: "User:", host: "*", operation: "READ", permission: "ALLOW" });
    const set = (change: Partial<Acl>) => setAcl({ ...acl, ...change });
    return (
        <ActionDialog title="Add a rule" act="Add" ready={acl.resourceName !== "" && /^\w+:./.test(acl.principal)} onClose={onClose} done="The rule counts now" work={() => request("POST", "/acls", acl)}>
            <div class="row">
                <Field label="Rule"><select value={acl.permission} onChange={(event) => set({ permission: event.currentTarget.value as Acl["permission"] })}><Options of={["ALLOW", "DENY"]} /></select></Field>
                <Field label="Who" hint="User:alice, or User:* for all"><input value={acl.principal} autocomplete="off" onInput={(event) => set({ principal: event.currentTarget.value })} /></Field>
            </div>
            <div class="row">
                <Field label="May"><select value={acl.operation} onChange={(event) => set({ operation: event.currentTarget.value })}><Options of={operations} /></select></Field>
                <Field label="On"><select value={acl.resourceType} onChange={(event) => set({ resourceType: event.currentTarget.value, resourceName: event.currentTarget.value === "CLUSTER" ? "kafka-cluster" : "" })}><Options of={resources} /></select></Field>
            </div>
            <div class="row">
                <Field label="Named" hint="* for all"><input value={acl.resourceName} autocomplete="off" onInput={(event) => set({ resourceName: event.currentTarget.value })} /></Field>
                <Field label="The name is"><select value={acl.patternType} onChange={(event) => set({ patternType: event.currentTarget.value as Acl["patternType"] })}><option value="LITERAL">the whole one</option><option value="PREFIXED">how it begins</option></select></Field>
                <Field label="From" hint="* for anywhere"><input value={acl.host} autocomplete="off" onInput={(event) => set({ host: event.currentTarget.value })} /></Field>
            </div>
            <p class="muted">{acl.principal} {acl.permission === "ALLOW" ? "may" : "may not"} {word(acl.operation)} on {where(acl)}{acl.host === "*" ? "" : ` from ${acl.host}`}.</p>
        </ActionDialog>
    );
}
