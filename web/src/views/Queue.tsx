import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { request } from "../api/client";
import { forget, useApi } from "../api/hooks";
import { type Consumer, fieldsText, lifetimeOf, managementPath, mayChangeQueues, type Named, type Queue, type Replay } from "../api/queues";
import { route } from "../router";
import { ago, bytes, count, none, plural, visible } from "../ui/format";
import { ActionDialog, DeleteDialog, Dialog, Facts, Field, Page, Section, Show, Tag } from "../ui/parts";
import { type Column, Table } from "../ui/Table";
import { Bindings } from "./QueueExchanges";
import { QueueMessages } from "./QueueMessages";

export function QueueState({ queue }: { queue: Queue }): JSX.Element {
    return queue.state === "down" ? <Tag level="critical">down</Tag>
        : queue.state === "flow" ? <Tag level="critical">blocked</Tag>
        : queue.problem ? <Tag level="warning">problem</Tag>
        : <Tag level="ok">running</Tag>;
}

/** A queue: its counts, messages, bindings and consumers. */
export function QueuePage({ vhost, name }: Named): JSX.Element {
    const path = managementPath("queues", vhost, name);
    const loaded = useApi<Queue>(path, 2000);
    const [dialog, setDialog] = useState<"replay" | "purge" | "delete" | null>(null);
    const [changes, setChanges] = useState(0);
    const close = () => setDialog(null);
    const changed = () => {
        setChanges((before) => before + 1);
        loaded.reload();
    };
    const queue = loaded.data;
    const under = (
        <>
            <a href="/queues">Queues</a> · virtual host {visible(vhost)}
            {queue && <> · {queue.type}, {lifetimeOf(queue)} · <QueueState queue={queue} /></>}
        </>
    );
    const actions = queue && !queue.exclusive && mayChangeQueues() && (
        <>
            <button type="button" disabled={!queue.messages_ready} onClick={() => setDialog("replay")}>Replay dead letters</button>
            <button type="button" class="danger" disabled={!queue.messages_ready} onClick={() => setDialog("purge")}>Purge</button>
            <button type="button" class="danger" onClick={() => setDialog("delete")}>Delete</button>
        </>
    );
    return (
        <Page title={visible(name)} under={under} actions={actions}>
            <Show of={loaded}>{(shown) => <Details queue={shown} path={path} changes={changes} />}</Show>
            {dialog === "replay" && <ReplayDialog path={path} name={name} changed={changed} onClose={close} />}
            {dialog === "purge" && (
                <ActionDialog title={`Purge queue ${visible(name)}`} act="Purge" danger done={`Purged queue ${name}`} onClose={close}
                    work={() => request("DELETE", `${path}/contents`).then(changed)}>
                    <p>This permanently deletes {plural(queue?.messages_ready ?? 0, "ready message")}. Those that consumers hold remain.</p>
                </ActionDialog>
            )}
            {dialog === "delete" && (
                <DeleteDialog kind="queue" name={name} work={() => request("DELETE", path).then(forget)} then="/queues" onClose={close}
                    loses="Its messages and bindings are permanently deleted, and its consumers are canceled." />
            )}
        </Page>
    );
}

function Details({ queue, path, changes }: { queue: Queue; path: string; changes: number }): JSX.Element {
    const { message_stats: totals, policy, topic } = queue;
    const facts = [
        { name: "Ready", value: count(queue.messages_ready) },
        { name: "Unacknowledged", value: count(queue.messages_unacknowledged) },
        { name: "Consumers", value: count(queue.consumers) },
        { name: "Size", value: bytes(queue.message_bytes_ready) },
        { name: "Next message arrived", value: ago(queue.head_message_enqueued_at) },
        { name: "Dropped", value: count(totals?.drop), level: totals?.drop ? "warning" as const : undefined },
    ];
    return (
        <>
            {queue.problem && (
                <div class="failure" role="alert"><p><strong>This queue has a problem:</strong> {visible(queue.problem)}.</p></div>
            )}
            <Facts facts={facts} />
            <dl class="pairs">
                <dt>Stored in</dt>
                <dd>{topic ? <a href={route("topics", topic)}>{topic}</a> : "memory"}</dd>
                <dt>Node</dt><dd>{queue.node ?? none}</dd>
                <dt>Arguments</dt><dd class="text">{visible(fieldsText(queue.arguments))}</dd>
                <dt>Policy</dt>
                <dd class="text">{policy ? visible(`${policy}: ${fieldsText(queue.effective_policy_definition)}`) : none}</dd>
                <dt>Since it was loaded</dt>
                <dd>
                    {count(totals?.publish)} published, {count(totals?.ack)} acknowledged, {count(totals?.dead_letter)} dead-lettered,
                    {" "}{count(totals?.reject_publish)} rejected while full
                </dd>
            </dl>
            <QueueMessages key={changes} path={path} ready={queue.messages_ready ?? 0} />
            <Bindings title="Bindings" path={`${path}/bindings`} end="source" />
            <Section title="Consumers">
                <Table label="Consumers" rows={queue.consumer_details ?? []} columns={consumerColumns}
                    rowKey={(consumer) => `${consumer.channel_details.name} ${consumer.consumer_tag}`}
                    empty={<p>{queue.consumers ? "Its consumers are Kafka clients, or belong to other users." : "No consumers."}</p>} />
            </Section>
        </>
    );
}

const consumerColumns: Column<Consumer>[] = [
    { id: "channel", head: "Channel", title: (one) => one.channel_details.name, cell: (one) => one.channel_details.name },
    { id: "tag", head: "Tag", from: "medium", title: (one) => one.consumer_tag, cell: (one) => visible(one.consumer_tag) },
    { id: "user", head: "User", width: 9, from: "wide", cell: (one) => visible(one.channel_details.user) },
    { id: "prefetch", head: "Prefetch", width: 7, number: true,
        cell: (one) => (!one.ack_required ? "auto-ack" : one.prefetch_count === 0 ? "unlimited" : count(one.prefetch_count)) },
];

function ReplayDialog(
    { path, name, changed, onClose }: { path: string; name: string; changed: () => void; onClose: () => void }): JSX.Element {
    const [destination, setDestination] = useState("");
    const [limit, setLimit] = useState("");
    const [report, setReport] = useState<Replay | null>(null);
    const replay = async () => {
        setReport(await request<Replay>("POST", `${path}/replay`, { destination: destination || null, count: limit || null }));
        changed();
    };
    if (report) {
        return (
            <Dialog title={`Replayed ${plural(report.replayed, "message")}`} onClose={onClose}>
                <form method="dialog">
                    {report.queues.map((one) => <p key={one.name}>{count(one.messages)} to {visible(one.name)}</p>)}
                    {report.reasons.map((one) => (
                        <p key={one.reason} class="is-warning">
                            {plural(one.messages, "message stays", "messages stay")} here: {visible(one.reason)}.
                        </p>
                    ))}
                    {report.failure && <p class="is-critical" role="alert">The replay stopped: {visible(report.failure)}.</p>}
                    <footer><button type="submit" class="primary">Done</button></footer>
                </form>
            </Dialog>
        );
    }

    return (
        <ActionDialog title={`Replay the dead letters in ${visible(name)}`} act="Replay" work={replay} done={null} onClose={onClose}>
            <p>Each message moves back to the queue that it came from. A message that cannot be moved stays here.</p>
            <Field label="Number of messages" hint="Leave empty for all that are ready now.">
                <input type="number" min={1} value={limit} onInput={(event) => setLimit(event.currentTarget.value)} />
            </Field>
            <Field label="Destination queue" hint="Leave empty to use each message's x-death header.">
                <input value={destination} autocomplete="off" spellcheck={false}
                    onInput={(event) => setDestination(event.currentTarget.value)} />
            </Field>
        </ActionDialog>
    );
}
