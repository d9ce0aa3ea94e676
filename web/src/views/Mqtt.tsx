import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { query } from "../api/client";
import { useApi } from "../api/hooks";
import type { MqttClient, MqttGroup, MqttSubscription } from "../api/mqtt";
import type { Schemas } from "../api/types";
import { parts } from "../router";
import { ago, count, visible } from "../ui/format";
import { Facts, Omissions, Page, Section, Show, Tabs } from "../ui/parts";
import { type Column, Table } from "../ui/Table";
import { ClientDialog, ClientState, subscriptionColumns } from "./MqttClient";
import { brief, ServerSearch, useSearch } from "./MqttParts";
import { RetainedMessages } from "./MqttRetained";

const tabs = [
    { id: "clients", name: "Clients", link: "/mqtt" },
    { id: "subscriptions", name: "Subscriptions", link: "/mqtt/subscriptions" },
    { id: "retained", name: "Retained messages", link: "/mqtt/retained" },
];

/** The MQTT clients, subscriptions and retained messages of all brokers. */
export function Mqtt(): JSX.Element {
    const [, section = "clients"] = parts.value;
    return (
        <Page title="MQTT">
            <Tabs label="MQTT sections" tabs={tabs} now={section} />
            {section === "subscriptions" ? <Subscriptions /> : section === "retained" ? <RetainedMessages /> : <Clients />}
        </Page>
    );
}

const idColumn = <T extends { clientId: string }>(pick: (id: string) => void): Column<T> => ({
    id: "id", head: "Client ID", value: (row) => row.clientId, title: (row) => brief(row.clientId),
    cell: (row) => <button type="button" class="link" onClick={() => pick(row.clientId)}>{brief(row.clientId)}</button>,
});

function Clients(): JSX.Element {
    const search = useSearch();
    const loaded = useApi<Schemas["MqttClients"]>(`/mqtt/clients${query({ search })}`, 3000);
    const [picked, setPicked] = useState<string | null>(null);
    const { data } = loaded;
    const facts = [{ name: "Connected", value: count(data?.connected) }, { name: "Offline sessions", value: count(data?.offline) }];
    const empty = search !== "" ? <p>No matching clients.</p> : (
        <>
            <p><strong>No MQTT clients.</strong></p>
            <p>Set <code>mqtt.listener</code> and connect a device, or try <code>mosquitto_sub -t '#'</code>.</p>
        </>
    );
    return (
        <>
            <Facts facts={facts} />
            <ServerSearch label="Search IDs, users and addresses" of="client"
                shown={data?.clients.length ?? 0} matches={data?.matches ?? 0} />
            <Omissions sentences={data?.omissions ?? []} />
            <Show of={loaded}>
                {({ clients }) => (
                    <Table label="MQTT clients" rows={clients} columns={[idColumn<MqttClient>(setPicked), ...clientColumns]} sort="id"
                        rowKey={(client) => `${client.node} ${client.clientId}`} empty={empty} />
                )}
            </Show>
            {picked !== null && <ClientDialog clientId={picked} changed={loaded.reload} onClose={() => setPicked(null)} />}
        </>
    );
}

function Subscriptions(): JSX.Element {
    const search = useSearch();
    const loaded = useApi<Schemas["MqttSubscriptions"]>(`/mqtt/subscriptions${query({ search })}`, 5000);
    const [picked, setPicked] = useState<string | null>(null);
    const { data } = loaded;
    const columns: Column<MqttSubscription>[] = [idColumn(setPicked), ...subscriptionColumns,
        { id: "state", head: "Client", width: 7, from: "medium", value: (one) => Number(one.connected),
            cell: (one) => <ClientState isConnected={one.connected} /> }];
    return (
        <>
            <ServerSearch label="Search IDs and filters" of="subscription"
                shown={data?.subscriptions.length ?? 0} matches={data?.matches ?? 0} />
            <Omissions sentences={data?.omissions ?? []} />
            {data && data.groups.length > 0 && (
                <Section title="Shared groups">
                    <Table label="Shared groups" rows={data.groups} columns={groupColumns} rowKey={(group) => group.filter} />
                </Section>
            )}
            <Show of={loaded}>
                {({ subscriptions }) => (
                    <Table label="MQTT subscriptions" rows={subscriptions} columns={columns} sort="id"
                        rowKey={(one) => JSON.stringify([one.clientId, one.filter])}
                        empty={<p>{search === "" ? "No subscriptions." : "No matching subscriptions."}</p>} />
                )}
            </Show>
            {picked !== null && <ClientDialog clientId={picked} changed={loaded.reload} onClose={() => setPicked(null)} />}
        </>
    );
}

const sinceOf = (client: MqttClient): number => client.disconnectedMs ?? client.connectedMs;

const clientColumns: Column<MqttClient>[] = [
    { id: "state", head: "State", width: 7, value: (one) => Number(one.node !== null),
        cell: (one) => <ClientState isConnected={one.node !== null} /> },
    { id: "since", head: "Since", width: 7, from: "wide", value: sinceOf, cell: (one) => ago(sinceOf(one)) },
    { id: "user", head: "User", width: 9.5, from: "wide", value: (one) => one.principal, title: (one) => one.principal,
        cell: (one) => visible(one.principal) },
    { id: "address", head: "Address", width: 9.5, from: "wide", value: (one) => one.address, title: (one) => one.address,
        cell: (one) => one.address },
    { id: "subscriptions", head: "Filters", width: 5.5, from: "medium", number: true, value: (one) => one.subscriptions,
        cell: (one) => count(one.subscriptions) },
    { id: "queued", head: "Queued", width: 6, from: "medium", number: true, value: (one) => one.queued, cell: (one) => count(one.queued) },
];

const groupColumns: Column<MqttGroup>[] = [
    { id: "filter", head: "Group and filter", title: (one) => brief(one.filter), cell: (one) => brief(one.filter) },
    { id: "members", head: "Members", width: 6.5, from: "medium", number: true, cell: (one) => count(one.members) },
    { id: "connected", head: "Connected", width: 7, number: true, cell: (one) => count(one.connected) },
    { id: "queued", head: "Queued", width: 6, number: true, cell: (one) => count(one.queued) },
];
