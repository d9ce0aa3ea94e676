import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import { query } from "../api/client";
import { useApi } from "../api/hooks";
import type { Audit as Entry } from "../api/types";
import { useParam } from "../router";
import { ago, time } from "../ui/format";
import { Page, Show, Tag } from "../ui/parts";
import { type Column, matcher, Search, Table } from "../ui/Table";

/** Who changed what, and who was refused. */
export function Audit(): JSX.Element {
    const [internal, setInternal] = useParam("internal");
    const loaded = useApi<Entry[]>(`/audit${query({ limit: 1000, internal: String(internal !== "") })}`, 10_000);
    const [search] = useParam("q");
    const [refused, setRefused] = useParam("refused");
    const all = useMemo(() => (loaded.data ?? []).map((entry, index) => ({ ...entry, index })).filter((entry) => refused === "" || !entry.allowed), [loaded.data, refused]);
    const rows = useMemo(() => all.filter((entry) => matcher(search)(`${entry.principal} ${entry.client} ${entry.host} ${entry.operation} ${entry.resource}`)), [all, search]);
    return (
        <Page title="Audit" under="Changes and denied requests">
            <div class="tools">
                <Search label="Search events" of="event" total={all.length} found={rows.length} />
                <label class="check"><input type="checkbox" checked={refused !== ""} onChange={(event) => setRefused(event.currentTarget.checked ? "yes" : "")} />Rejected only</label>
                <label class="check">
                    <input type="checkbox" checked={internal !== ""}
                        onChange={(event) => setInternal(event.currentTarget.checked ? "yes" : "")} />
                    Show the services' housekeeping
                </label>
            </div>
            {loaded.problem?.error === "NO_AUDIT" ? <div class="empty"><p><strong>No audit topic is configured.</strong></p><p>{loaded.problem.hint}</p></div>
                : <Show of={loaded}>{() => <Table label="Audit" rows={rows} columns={columns} rowKey={(entry) => `${entry.atMs} ${entry.index}`} sort="-time" empty={search !== "" || refused !== "" ? <p>No matching events.</p> : <p>No audit events yet.</p>} />}</Show>}
        </Page>
    );
}

const columns: Column<Entry>[] = [
    { id: "time", head: "Time", width: 10.5, value: (entry) => entry.atMs, title: (entry) => ago(entry.atMs), cell: (entry) => <span class="figures">{time(entry.atMs)}</span> },
    { id: "principal", head: "Principal", value: (entry) => entry.principal, title: (entry) => `${entry.principal}, client ${entry.client} at ${entry.host.replace(/^\//, "")}`, cell: (entry) => entry.principal },
    { id: "operation", head: "Operation", from: "medium", value: (entry) => entry.operation, title: (entry) => entry.operation, cell: (entry) => entry.operation },
    { id: "resource", head: "Resource", value: (entry) => entry.resource, title: (entry) => entry.resource, cell: (entry) => entry.resource },
    { id: "reason", head: "Details", from: "wide", value: (entry) => entry.reason, title: (entry) => entry.reason, cell: (entry) => entry.reason },
    { id: "allowed", head: "Result", width: 6.8, value: (entry) => Number(entry.allowed), title: (entry) => entry.reason, cell: (entry) => <Tag level={entry.allowed ? "ok" : "critical"}>{entry.allowed ? "success" : "rejected"}</Tag> },
];
