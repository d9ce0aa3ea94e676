import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import { openResponse, query } from "../api/client";
import { useApi, useSettled } from "../api/hooks";
import type { Audit as Entry } from "../api/types";
import { useParam } from "../router";
import { ago, count, plural, time, visible } from "../ui/format";
import { Page, Show, Tag } from "../ui/parts";
import { type Column, Search, Table } from "../ui/Table";

const maxEntries = 1000;

/** The periods by their first and last local day, counted back from today. */
const periods: Record<string, { name: string; first?: number; last?: number }> = {
    "": { name: "Any time" },
    today: { name: "Today", first: 0 },
    yesterday: { name: "Yesterday", first: 1, last: 1 },
    week: { name: "Last 7 days", first: 6 },
    month: { name: "Last 30 days", first: 29 },
};

function midnight(daysAgo: number): number {
    const now = new Date();
    return new Date(now.getFullYear(), now.getMonth(), now.getDate() - daysAgo).getTime();
}

interface Found { entries: Entry[]; offline: number }

async function fetchEntries(path: string, abort: AbortSignal): Promise<Found> {
    const response = await openResponse("GET", path, undefined, abort);
    return { entries: await response.json() as Entry[], offline: Number(response.headers.get("X-Offline-Partitions")) };
}

/** Who changed what, and who was denied. The node searches the whole log. */
export function Audit(): JSX.Element {
    const [internal, setInternal] = useParam("internal");
    const [refused, setRefused] = useParam("refused");
    const [period, setPeriod] = useParam("period");
    const search = useSettled(useParam("q")[0].trim());
    const { first, last } = periods[period] ?? {};
    const isFiltered = search !== "" || refused !== "" || first !== undefined;
    const path = `/audit${query({
        limit: maxEntries, internal: internal !== "", search, rejected: refused !== "" || null,
        since: first === undefined ? null : midnight(first), until: last === undefined ? null : midnight(last - 1),
    })}`;

    // A search may read the whole log, so it is not repeated.
    const loaded = useApi<Found>(path, isFiltered ? undefined : 10_000, fetchEntries);
    const rows = useMemo(() => (loaded.data?.entries ?? []).map((entry, index) => ({ ...entry, index })), [loaded.data]);
    const checkbox = (label: string, value: string, set: (value: string) => void) => (
        <label class="check">
            <input type="checkbox" checked={value !== ""} onChange={(event) => set(event.currentTarget.checked ? "yes" : "")} />{label}
        </label>
    );
    return (
        <Page title="Audit" under="Changes and denied requests">
            <div class="tools">
                <Search label="Search events" of="event" total={rows.length} found={rows.length} />
                <select aria-label="Period" value={period} onChange={(event) => setPeriod(event.currentTarget.value)}>
                    {Object.entries(periods).map(([value, { name }]) => <option key={value} value={value}>{name}</option>)}
                </select>
                {checkbox("Rejected only", refused, setRefused)}
                {checkbox("Show the services' housekeeping", internal, setInternal)}
            </div>
            {loaded.problem?.error === "NO_AUDIT"
                ? <div class="empty"><p><strong>No audit topic is configured.</strong></p><p>{loaded.problem.hint}</p></div>
                : <Show of={loaded}>{({ offline }) => (
                    <>
                        {offline > 0 && <p class="is-warning">Events are missing: the log has {plural(offline, "offline partition")}.</p>}
                        {rows.length >= maxEntries
                            && <p class="muted">These are the newest {count(maxEntries)} events. Search to find others.</p>}
                        <Table label="Audit" rows={rows} columns={columns} rowKey={(entry) => `${entry.atMs} ${entry.index}`} sort="-time"
                            empty={<p>{isFiltered ? "No matching events." : "No audit events yet."}</p>} />
                    </>
                )}</Show>}
        </Page>
    );
}

const text = (field: "operation" | "resource" | "reason") =>
    ({ id: field, value: (entry: Entry) => entry[field], title: (entry: Entry) => entry[field],
        cell: (entry: Entry) => visible(entry[field]) });

const columns: Column<Entry>[] = [
    { id: "time", head: "Time", width: 11.8, value: (entry) => entry.atMs, title: (entry) => ago(entry.atMs),
        cell: (entry) => <span class="figures">{time(entry.atMs)}</span> },
    { id: "principal", head: "Principal", value: (entry) => entry.principal, cell: (entry) => visible(entry.principal),
        title: (entry) => `${entry.principal}, client ${entry.client} at ${entry.host.replace(/^\//, "")}` },
    { ...text("operation"), head: "Operation", width: 9, from: "medium" },
    { ...text("resource"), head: "Resource" },
    { ...text("reason"), head: "Details", from: "wide" },
    { id: "allowed", head: "Result", width: 6.8, value: (entry) => Number(entry.allowed), title: (entry) => entry.reason,
        cell: (entry) => <Tag level={entry.allowed ? "ok" : "critical"}>{entry.allowed ? "success" : "rejected"}</Tag> },
];
