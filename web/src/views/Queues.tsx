import type { JSX } from "preact";
import { useApi } from "../api/hooks";
import { deadLettersOf, keyOf, managementPath, type MessageRates, type Queue, queueLink, typeOf } from "../api/queues";
import { parts, useParam } from "../router";
import { count, visible } from "../ui/format";
import { Facts, Page, Show, Tabs } from "../ui/parts";
import { type Column, matcher, Search, Table } from "../ui/Table";
import { CreateTopicDialog } from "./EventGridForms";
import { QueuePage, QueueState } from "./Queue";
import { QueueCharts } from "./QueueCharts";
import { Connections } from "./QueueConnections";
import { ExchangePage, Exchanges } from "./QueueExchanges";
import { DialogButton } from "./QueueFields";
import { CreateDialog } from "./QueueForms";
import { VirtualHosts } from "./QueueHosts";
import { Policies } from "./QueuePolicies";

interface Totals { queue_totals: { messages_ready: number; messages_unacknowledged: number; messages_delayed?: number };
    object_totals: { consumers: number; connections: number }; message_stats?: MessageRates }

const tabs = [
    { id: "queues", name: "Queues", link: "/queues", page: List },
    { id: "exchanges", name: "Exchanges", link: "/queues/exchanges", page: Exchanges },
    { id: "connections", name: "Connections", link: "/queues/connections", page: Connections },
    { id: "policies", name: "Policies", link: "/queues/policies", page: Policies },
    { id: "vhosts", name: "Virtual hosts", link: "/queues/vhosts", page: VirtualHosts },
];

/** One of the queue service's lists, or one queue or exchange. */
export function Queues(): JSX.Element {
    const [, section = "queues", vhost, name] = parts.value;
    if (vhost !== undefined && name !== undefined) {
        const Detail = section === "exchange" ? ExchangePage : QueuePage;
        return <Detail key={keyOf({ vhost, name })} vhost={vhost} name={name} />;
    }

    const Content = tabs.find((tab) => tab.id === section)?.page ?? List;
    const kind = Content === List ? "queue" : Content === Exchanges ? "exchange" : null;
    const create = kind && (
        <>
            <DialogButton label={`Create ${kind}`} kind="primary">{(close) => <CreateDialog kind={kind} onClose={close} />}</DialogButton>
            {kind === "queue" && (
                <DialogButton label="Create Event Grid topic">{(close) => <CreateTopicDialog onClose={close} />}</DialogButton>
            )}
        </>
    );
    return (
        <Page title="Queues" actions={create}>
            <Tabs label="Queue sections" tabs={tabs} now={section} />
            <Content />
        </Page>
    );
}

function List(): JSX.Element {
    const loaded = useApi<Queue[]>(managementPath("queues"), 3000);
    const totals = useApi<Totals>(managementPath("overview"), 3000).data;
    const [search] = useParam("q");
    const [all, matches] = [loaded.data ?? [], matcher(search)];
    const rows = all.filter((queue) => matches(`${queue.vhost} ${queue.name}`));
    const empty = all.length > 0 ? <p>No matching queues.</p> : (
        <>
            <p><strong>There are no queues yet.</strong></p>
            <p>
                Set <code>amqp.listener</code> and connect a RabbitMQ or Service Bus client, or import your
                definitions with <code>actorbroker queues import</code>.
            </p>
        </>
    );
    const facts = [
        { name: "Ready", value: count(totals?.queue_totals.messages_ready) },
        { name: "Unacknowledged", value: count(totals?.queue_totals.messages_unacknowledged) },
        { name: "Delayed", value: count(totals?.queue_totals.messages_delayed) },
        { name: "Consumers", value: count(totals?.object_totals.consumers) },
        { name: "Connections", value: count(totals?.object_totals.connections), link: "/queues/connections" },
    ];
    const shown = all.some((queue) => queue.service_bus) ? [...columns, deadLetters] : columns;
    return (
        <>
            <Facts facts={facts} />
            {totals && all.length > 0 && <QueueCharts depth={totals.queue_totals} rates={totals.message_stats} />}
            <Search label="Search queues" of="queue" total={all.length} found={rows.length} />
            <Show of={loaded}>{() => <Table label="Queues" rows={rows} columns={shown} rowKey={keyOf} sort="name" empty={empty} />}</Show>
        </>
    );
}

const columns: Column<Queue>[] = [
    { id: "name", head: "Name", value: (queue) => queue.name, title: (queue) => queue.name,
        cell: (queue) => <a href={queueLink(queue.vhost, queue.name)}>{visible(queue.name)}</a> },
    { id: "vhost", head: "Virtual host", width: 8, from: "medium", value: (queue) => queue.vhost, title: (queue) => queue.vhost,
        cell: (queue) => visible(queue.vhost) },
    { id: "type", head: "Type", width: 12, from: "wide", value: typeOf, title: typeOf, cell: typeOf },
    { id: "state", head: "State", width: 6.5, value: (queue) => (queue.problem ? "problem" : queue.state),
        title: (queue) => queue.problem ?? "", cell: (queue) => <QueueState queue={queue} /> },
    { id: "ready", head: "Ready", width: 6.5, number: true, value: (queue) => queue.messages_ready ?? null,
        cell: (queue) => count(queue.messages_ready) },
    { id: "unacked", head: "Unacked", width: 6.5, from: "medium", number: true, value: (queue) => queue.messages_unacknowledged ?? null,
        cell: (queue) => count(queue.messages_unacknowledged) },
    { id: "consumers", head: "Consumers", width: 7, from: "medium", number: true, value: (queue) => queue.consumers ?? null,
        cell: (queue) => count(queue.consumers) },
];

const deadLetters: Column<Queue> = { id: "dead", head: "Dead letters", width: 7.5, from: "medium", number: true, value: deadLettersOf,
    cell: (queue) => count(deadLettersOf(queue)) };
