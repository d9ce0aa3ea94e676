import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { has, query, request } from "../api/client";
import { useAction } from "../api/hooks";
import type { Acl, Why } from "../api/types";
import { Pager, usePage } from "../ui/paging";
import { ActionDialog, Copy, Failure, Field, Section, Show, Tag } from "../ui/parts";
import { type Column, Search, Table } from "../ui/Table";
import { GrantDialog } from "./Grants";

const resources = ["TOPIC", "GROUP", "CLUSTER", "TRANSACTIONAL_ID", "DELEGATION_TOKEN", "USER"];
const operations = ["READ", "WRITE", "CREATE", "DELETE", "ALTER", "DESCRIBE", "CLUSTER_ACTION", "DESCRIBE_CONFIGS", "ALTER_CONFIGS", "IDEMPOTENT_WRITE", "ALL"];
const word = (name: string): string => name.toLowerCase().replace(/_/g, " ");
const rule = (acl: Acl): string => [acl.permission, acl.principal, acl.host, acl.operation, acl.resourceType, acl.patternType, acl.resourceName].join(" ");
const where = (acl: Acl): string => `${word(acl.resourceType)} ${acl.patternType === "PREFIXED" ? `${acl.resourceName}…` : acl.resourceName}`;

/** The rules as a table, and which of them decides. */
export function Acls(): JSX.Element {
    const loaded = usePage<Acl>("/acls", "principal");
    const [dialog, setDialog] = useState<"add" | "grant" | Acl | null>(null);
    const close = () => {
        setDialog(null);
        loaded.reload();
    };
    const columns: Column<Acl>[] = [
        { id: "permission", head: "Type", width: 5.6, value: (acl) => acl.permission, cell: (acl) => <Tag level={acl.permission === "DENY" ? "critical" : "ok"}>{word(acl.permission)}</Tag> },
        { id: "principal", head: "Principal", value: (acl) => acl.principal, title: (acl) => acl.principal, cell: (acl) => acl.principal },
        { id: "operation", head: "Operation", width: 9, value: (acl) => acl.operation, cell: (acl) => word(acl.operation) },
        { id: "resource", head: "Resource", value: where, title: where, cell: where },
        { id: "host", head: "Host", width: 9, from: "wide", value: (acl) => acl.host, cell: (acl) => (acl.host === "*" ? "any" : acl.host) },
        ...(has("DELETE", "/acls") ? [{ id: "delete", head: "", width: 6, from: "medium" as const, cell: (acl: Acl) => <button type="button" class="small" onClick={() => setDialog(acl)}>Delete</button> }] : []),
    ];
    return (
        <>
            {has("GET", "/acls/why") && <Ask />}
            <Section title="Rules">
                <div class="tools">
                    <Search label="Search rules" of="rule" total={loaded.data?.total ?? 0} found={loaded.data?.found ?? 0} />
                    <Pager of={loaded.data} />
                    {has("POST", "/acls") && <button type="button" onClick={() => setDialog("add")}>Add a rule</button>}
                    {has("POST", "/acls/grant")
                        && <button type="button" class="primary" onClick={() => setDialog("grant")}>Grant access</button>}
                </div>
                <Show of={loaded}>{({ rows, total }) => <Table label="ACLs" rows={rows} columns={columns} rowKey={rule} sort="principal" empty={total > 0 ? <p>No matching rules.</p> : <><p><strong>No ACLs yet.</strong></p><p>Without an authorizer, all users have full access. With an authorizer, only super users have access by default.</p></>} />}</Show>
            </Section>
            {dialog === "add" && <Add onClose={close} />}
            {dialog === "grant" && <GrantDialog user="" onClose={close} />}
            {dialog !== null && typeof dialog === "object" && (
                <ActionDialog title="Delete rule" act="Delete" danger onClose={close} done="Rule deleted" work={() => request("DELETE", "/acls", dialog)}>
                    <p>This rule {dialog.permission === "ALLOW" ? "grants" : "denies"} {dialog.principal} the {word(dialog.operation)} permission on {where(dialog)}. After you delete it, the remaining rules apply.</p>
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
        <Section title="Check a permission">
            <form class="tools" onSubmit={submit}>
                <Field label="User"><input value={principal} required autocomplete="off" placeholder="alice or Group:analysts" onInput={(event) => setPrincipal(event.currentTarget.value)} /></Field>
                <Field label="Operation"><select value={operation} onChange={(event) => setOperation(event.currentTarget.value)}><Options of={operations} /></select></Field>
                <Field label="Resource type"><select value={resourceType} onChange={(event) => setResourceType(event.currentTarget.value)}><Options of={resources} /></select></Field>
                {resourceType !== "CLUSTER" && <Field label="Resource name"><input value={resourceName} required autocomplete="off" placeholder="orders" onInput={(event) => setResourceName(event.currentTarget.value)} /></Field>}
                <button type="submit" disabled={busy}>Check</button>
            </form>
            {problem && <Failure problem={problem} />}
            {answer && (
                <div class={`health ${answer.allowed ? "" : "critical"}`} role="status">
                    <p>{answer.sentence}</p>
                    {answer.rule && <div class="muted">Matching rule: {word(answer.rule.permission)} {answer.rule.principal} {word(answer.rule.operation)} on {where(answer.rule)}</div>}
                    {answer.command && <div>To grant access: <code>{answer.command}</code> <Copy text={() => answer.command ?? ""}>Copy</Copy></div>}
                </div>
            )}
        </Section>
    );
}

function Add({ onClose }: { onClose: () => void }): JSX.Element {
    const [acl, setAcl] = useState<Acl>({ resourceType: "TOPIC", resourceName: "", patternType: "LITERAL", principal: "User:", host: "*", operation: "READ", permission: "ALLOW" });
    const set = (change: Partial<Acl>) => setAcl({ ...acl, ...change });
    return (
        <ActionDialog title="Add a rule" act="Add" ready={acl.resourceName !== "" && /^\w+:./.test(acl.principal)} onClose={onClose} done="Rule added" work={() => request("POST", "/acls", acl)}>
            <div class="row">
                <Field label="Permission"><select value={acl.permission} onChange={(event) => set({ permission: event.currentTarget.value as Acl["permission"] })}><Options of={["ALLOW", "DENY"]} /></select></Field>
                <Field label="Principal" hint="User:alice, Group:analysts, or User:* for all"><input value={acl.principal} autocomplete="off" onInput={(event) => set({ principal: event.currentTarget.value })} /></Field>
            </div>
            <div class="row">
                <Field label="Operation"><select value={acl.operation} onChange={(event) => set({ operation: event.currentTarget.value })}><Options of={operations} /></select></Field>
                <Field label="Resource type"><select value={acl.resourceType} onChange={(event) => set({ resourceType: event.currentTarget.value, resourceName: event.currentTarget.value === "CLUSTER" ? "kafka-cluster" : "" })}><Options of={resources} /></select></Field>
            </div>
            <div class="row">
                <Field label="Resource name" hint="* for all"><input value={acl.resourceName} autocomplete="off" onInput={(event) => set({ resourceName: event.currentTarget.value })} /></Field>
                <Field label="Pattern type"><select value={acl.patternType} onChange={(event) => set({ patternType: event.currentTarget.value as Acl["patternType"] })}><option value="LITERAL">literal</option><option value="PREFIXED">prefixed</option></select></Field>
                <Field label="Host" hint="* for any host"><input value={acl.host} autocomplete="off" onInput={(event) => set({ host: event.currentTarget.value })} /></Field>
            </div>
            <p class="muted">{acl.principal} {acl.permission === "ALLOW" ? "is granted" : "is denied"} the {word(acl.operation)} permission on {where(acl)}{acl.host === "*" ? "" : ` from ${acl.host}`}.</p>
        </ActionDialog>
    );
}
