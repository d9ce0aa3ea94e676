import type { JSX } from "preact";
import { connectRoot } from "../api/client";
import { type Config, connectPath, lagOf, mayChangeConnectors, type Metrics, simpleName, stateOf, type Status, total }
    from "../api/connect";
import { useApi } from "../api/hooks";
import { go, parts, route, useParam } from "../router";
import { count, rate, visible } from "../ui/format";
import { Page, Show } from "../ui/parts";
import { type Column, matcher, Search, Table } from "../ui/Table";
import { Connector } from "./Connector";
import { ConnectorForm } from "./ConnectorForm";
import { StateTag } from "./ConnectorStatus";

interface Expanded { status?: Status; info?: { config: Config }; metrics?: Metrics }

/** All connectors, one connector, or the form for a new one. */
export function Connectors(): JSX.Element {
    const [creates] = useParam("new");
    const name = parts.value[1];
    return name !== undefined ? <Connector key={name} name={name} />
        : creates === "" || !mayChangeConnectors() ? <List />
        : <Page title="New connector" under={<a href="/connectors">Connectors</a>}><ConnectorForm /></Page>;
}

const toRow = ([name, { status, info, metrics }]: [string, Expanded]) => ({
    name,
    plugin: simpleName(info?.config["connector.class"] ?? ""),
    state: status ? stateOf(status) : "UNASSIGNED",
    tasks: status?.tasks ?? [],
    rate: total(metrics?.tasks ?? [], (task) => task.records_per_second),
    errors: total(metrics?.tasks ?? [], (task) => task.errors_total),
    lag: lagOf(status, metrics),
});

function List(): JSX.Element {
    const loaded = useApi<Record<string, Expanded>>(`${connectPath("connectors")}?expand=status&expand=info&expand=metrics`, 3000);
    const [search] = useParam("q");
    const all = Object.entries(loaded.data ?? {}).map(toRow);
    const matches = matcher(search);
    const rows = all.filter((row) => matches(row.name));
    const actions = mayChangeConnectors()
        && <button type="button" class="primary" onClick={() => go("/connectors?new=yes")}>New connector</button>;
    const empty = all.length > 0 ? <p>No matching connectors.</p> : (
        <>
            <p><strong>There are no connectors yet.</strong></p>
            <p>A connector copies data between topics and another system, such as a database, a file or an object store.</p>
        </>
    );
    return (
        <Page title="Connectors" under={<code>{location.origin + connectRoot}</code>} actions={actions}>
            <Search label="Search connectors" of="connector" total={all.length} found={rows.length} />
            <Show of={loaded}>
                {() => <Table label="Connectors" rows={rows} columns={columns} rowKey={(row) => row.name} sort="name" empty={empty} />}
            </Show>
        </Page>
    );
}

const columns: Column<ReturnType<typeof toRow>>[] = [
    { id: "name", head: "Name", value: (row) => row.name, title: (row) => row.name,
        cell: (row) => <a href={route("connectors", row.name)}>{visible(row.name)}</a> },
    { id: "plugin", head: "Plug-in", from: "wide", value: (row) => row.plugin, cell: (row) => visible(row.plugin) },
    { id: "state", head: "State", width: 8, value: (row) => row.state, cell: (row) => <StateTag state={row.state} /> },
    { id: "tasks", head: "Running tasks", width: 8.5, from: "medium", number: true, value: (row) => row.tasks.length,
        cell: ({ tasks }) => `${tasks.filter(({ state }) => state === "RUNNING").length} of ${tasks.length}` },
    { id: "rate", head: "Records/s", width: 7, from: "medium", number: true, value: (row) => row.rate, cell: (row) => rate(row.rate) },
    { id: "lag", head: "Lag", width: 7, number: true, value: (row) => row.lag, cell: (row) => count(row.lag) },
    { id: "errors", head: "Errors", width: 6, from: "wide", number: true, value: (row) => row.errors,
        cell: (row) => (row.errors > 0 ? <a href={route("connectors", row.name, "errors")}>{count(row.errors)}</a> : 0) },
];
