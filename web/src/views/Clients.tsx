import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import { useApi } from "../api/hooks";
import type { Client } from "../api/types";
import { route, useParam } from "../router";
import { ago, none, plural, rate, time } from "../ui/format";
import { Page, Section, Show } from "../ui/parts";
import { type Column, matcher, Search, Table } from "../ui/Table";
import { ClientCounts } from "./ClientCounts";

/** The connections of all protocols, and the clients that send their own metrics (KIP-714). */
export function Clients(): JSX.Element {
    const loaded = useApi<Client[]>("/clients", 10_000);
    const [search] = useParam("q");
    const [picked, setPicked] = useParam("id");
    const all = loaded.data ?? [];
    const rows = useMemo(() => all.filter((client) => matcher(search)(`${client.clientId} ${client.principal} ${client.address} ${client.software} ${client.group ?? ""}`)), [all, search]);
    const shown = all.find((client) => client.instanceId === picked);
    return (
        <Page title="Clients">
            <ClientCounts />
            <h2>Kafka clients that push their metrics</h2>
            <p class="muted">Most clients do not push metrics. <a href="/top">Top</a> ranks all producers and consumers.</p>
            {all.length > 0 && <Search label="Search clients" of="reporting client" total={all.length} found={rows.length} />}
            <Show of={loaded}>
                {() => <Table label="Clients" rows={rows} columns={columns} rowKey={(client) => client.instanceId} sort="client" picked={picked} onPick={(client) => setPicked(client.instanceId === picked ? "" : client.instanceId)}
                    empty={all.length > 0 ? <p>No matching clients.</p> : <><p><strong>No client has sent metrics yet.</strong></p><p>Set <code>console.client-metrics = true</code> and create a subscription with <code>actorbroker client-metrics</code>.</p></>} />}
            </Show>
            {shown && (
                <Section title={`Metrics of ${shown.clientId}`} aside={plural(Object.keys(shown.metrics).length, "metric")}>
                    <Table label="Metrics" rows={Object.entries(shown.metrics)} rowKey={([name]) => name} sort="name" param="metrics" empty={<p>No metrics received yet.</p>} columns={[
                        { id: "name", head: "Metric", value: ([name]) => name, title: ([name]) => name, cell: ([name]) => <code>{name}</code> },
                        { id: "value", head: "Value", width: 9, number: true, value: ([, value]) => value, cell: ([, value]) => rate(value) },
                    ]} />
                </Section>
            )}
        </Page>
    );
}

const columns: Column<Client>[] = [
    { id: "client", head: "Client", value: (client) => client.clientId, title: (client) => `${client.clientId}\n${client.instanceId}`, cell: (client) => <button type="button" class="link">{client.clientId}</button> },
    { id: "software", head: "Software", from: "medium", value: (client) => client.software, title: (client) => client.software, cell: (client) => client.software },
    { id: "principal", head: "Principal", from: "wide", value: (client) => client.principal, title: (client) => client.principal, cell: (client) => client.principal },
    { id: "address", head: "Address", width: 10, from: "wide", value: (client) => client.address, cell: (client) => client.address.replace(/^\//, "") },
    { id: "group", head: "Group", value: (client) => client.group, title: (client) => client.group ?? "", cell: (client) => (client.group ? <a href={route("groups", client.group)}>{client.group}</a> : none) },
    { id: "last", head: "Last push", width: 10, number: true, value: (client) => client.lastPushMs, title: (client) => time(client.lastPushMs), cell: (client) => ago(client.lastPushMs) },
];
