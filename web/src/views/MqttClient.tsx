import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { has, request } from "../api/client";
import { type MqttClient, type MqttSubscription, usePost } from "../api/mqtt";
import type { Schemas } from "../api/types";
import { count, duration, none, time, visible } from "../ui/format";
import { ActionDialog, Copy, Dialog, Show, Tag } from "../ui/parts";
import { type Column, Table } from "../ui/Table";
import { brief } from "./MqttParts";

const actions = {
    "disconnect": {
        name: "Disconnect", done: "Disconnected",
        effect: "A persistent session keeps its subscriptions and messages. The client's will applies. Most clients reconnect.",
    },
    "end-session": {
        name: "End session", done: "Ended the session of",
        effect: "The client is disconnected, its will is published, and its subscriptions and waiting messages are deleted.",
    },
};

export const ClientState = ({ isConnected }: { isConnected: boolean }): JSX.Element =>
    <Tag level={isConnected ? "ok" : undefined}>{isConnected ? "connected" : "offline"}</Tag>;

const optionsOf = ({ noLocal, retainAsPublished, id }: MqttSubscription): string =>
    [noLocal && "no local", retainAsPublished && "retain as published", id !== null && `ID ${id}`].filter(Boolean).join(", ");

export const subscriptionColumns: Column<MqttSubscription>[] = [
    { id: "filter", head: "Filter", value: (one) => one.filter, title: (one) => brief(one.filter), cell: (one) => brief(one.filter) },
    { id: "qos", head: "QoS", width: 4, number: true, value: (one) => one.qos, cell: (one) => one.qos },
    { id: "options", head: "Options", width: 11, from: "wide", title: optionsOf, cell: optionsOf },
];

/** One session, with its subscriptions and the operator's actions. */
export function ClientDialog({ clientId, changed, onClose }: { clientId: string; changed: () => void; onClose: () => void }): JSX.Element {
    const loaded = usePost<Schemas["MqttClientDetails"]>("/mqtt/clients/describe", { clientId });
    const [action, setAction] = useState<keyof typeof actions | null>(null);
    const name = brief(clientId, 60);
    if (action !== null) {
        const { name: act, done, effect } = actions[action];
        return (
            <ActionDialog title={`${act}: ${name}`} act={act} danger done={`${done} ${name}`} onClose={onClose}
                work={() => request("POST", `/mqtt/clients/${action}`, { clientId }).then(changed)}>
                <p>{effect}</p>
            </ActionDialog>
        );
    }

    return (
        <Dialog title={`Client ${name}`} wide onClose={onClose}>
            <Show of={loaded}>
                {({ client, subscriptions }) => (
                    <div class="dialog-parts">
                        <Details client={client} />
                        <Table label="Subscriptions of the client" rows={subscriptions} columns={subscriptionColumns}
                            rowKey={(one) => one.filter} empty={<p>No subscriptions.</p>} />
                        <div class="actions">
                            <Copy text={() => clientId}>Copy ID</Copy>
                            {client.node !== null && has("POST", "/mqtt/clients/disconnect")
                                && <button type="button" class="small" onClick={() => setAction("disconnect")}>Disconnect</button>}
                            {has("POST", "/mqtt/clients/end-session")
                                && <button type="button" class="small danger" onClick={() => setAction("end-session")}>End session</button>}
                        </div>
                    </div>
                )}
            </Show>
        </Dialog>
    );
}

function Details({ client }: { client: MqttClient }): JSX.Element {
    const { node, expirySeconds: expiry, keepAliveSeconds: keepAlive } = client;
    return (
        <dl class="pairs">
            <dt>State</dt>
            <dd>
                <ClientState isConnected={node !== null} /> {node !== null && `to node ${node} `}
                since {time(client.disconnectedMs ?? client.connectedMs)}
            </dd>
            <dt>User</dt><dd>{visible(client.principal)} at {client.address}</dd>
            <dt>Protocol</dt><dd>MQTT {client.protocol}{client.transport && ` (${client.transport})`}</dd>
            <dt>Keep-alive</dt><dd>{keepAlive ? duration(keepAlive * 1000) : none}</dd>
            <dt>Session ends</dt>
            <dd>{expiry === null ? "never" : expiry === 0 ? "with the connection" : `${duration(expiry * 1000)} after the connection`}</dd>
            <dt>Messages</dt><dd>{count(client.queued)} queued, {count(client.inFlight)} in flight</dd>
            <dt>Will topic</dt><dd>{client.willTopic === null ? none : brief(client.willTopic)}</dd>
        </dl>
    );
}
