import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { has, request } from "../api/client";
import { forget, useApi } from "../api/hooks";
import {
    type Consumer, fieldsText, managementPath, mayChangeQueues, type Named, type Queue, queueLink, type Replay, type Subqueue, typeOf,
} from "../api/queues";
import { route } from "../router";
import { ago, bytes, count, none, plural, visible } from "../ui/format";
import { ActionDialog, DeleteDialog, Dialog, Facts, Field, Page, Section, Show, Tag } from "../ui/parts";
import { type Column, Table } from "../ui/Table";
import { ProtectionDialog } from "./DeletedTopics";
import { SubscribeDialog } from "./EventGridForms";
import { QueueCharts } from "./QueueCharts";
import { EntityCounts, EntitySections } from "./QueueEntity";
import { Bindings } from "./QueueExchanges";
import { DialogButton } from "./QueueFields";
import { PublishDialog } from "./QueueForms";
import { QueueMessages } from "./QueueMessages";

export function QueueState({ queue }: { queue: Queue }): JSX.Element {
    return queue.state === "down" ? <Tag level="critical">down</Tag>
        : queue.state === "flow" ? <Tag level="critical">blocked</Tag>
        : queue.paused ? <Tag level="warning">paused</Tag>
        : queue.problem ? <Tag level="warning">problem</Tag>
        : <Tag level="ok">running</Tag>;
}

/** A queue: its counts, messages, bindings and consumers. */
export function QueuePage({ vhost, name }: Named): JSX.Element {
    const path = managementPath("queues", vhost, name);
    const loaded = useApi<Queue>(path, 2000);
    const [dialog, setDialog] = useState<"pause" | "protect" | "replay" | "purge" | "delete" | null>(null);
    const [changes, setChanges] = useState(0);
    const [part, setPart] = useState<Subqueue>("");
    const close = () => setDialog(null);
    const changed = () => {
        setChanges((before) => before + 1);
        loaded.reload();
    };
    const queue = loaded.data;
    const entity = queue?.service_bus;
    const held = entity?.counts?.total ?? queue?.messages;
    const purged = {
        "": { noun: "ready message", count: queue?.messages_ready },
        "dead-letters": { noun: "dead letter", count: entity?.counts?.dead_letters },
        "transfer-dead-letters": { noun: "transfer dead letter", count: entity?.counts?.transfer_dead_letters },
    }[part];
    const verb = queue?.paused ? "Resume" : "Pause";
    const under = (
        <>
            <a href="/queues">Queues</a> · virtual host {visible(vhost)}
            {queue && <> · {typeOf(queue)} · <QueueState queue={queue} /></>}
        </>
    );
    const actions = queue && !queue.exclusive && mayChangeQueues() && (
        <>
            {entity?.event_grid && entity.kind === "topic" && (
                <DialogButton label="Add subscription" kind="primary">
                    {(done) => <SubscribeDialog topic={entity.settings["topic"] ?? ""} onClose={done} />}
                </DialogButton>
            )}
            {entity?.kind !== "subscription" && !entity?.event_grid && (
                <DialogButton label="Publish" kind="primary">
                    {(done) => <PublishDialog subject={{ vhost, name, kind: "queue" }} changed={changed} onClose={done} />}
                </DialogButton>
            )}
            {queue.topic && entity?.kind !== "topic" && has("POST", "/groups/{group}/pause") && (
                <button type="button" onClick={() => setDialog("pause")}>{verb}</button>
            )}
            <button type="button" disabled={!(entity ? entity.counts?.dead_letters : queue.messages_ready)}
                onClick={() => setDialog("replay")}>
                Replay dead letters
            </button>
            <button type="button" class="danger" disabled={!purged.count} onClick={() => setDialog("purge")}>
                {part ? `Purge ${purged.noun}s` : "Purge"}
            </button>
            {queue.topic && has("PUT", "/topics/{topic}/deletion-protection") && (
                <button type="button" onClick={() => setDialog("protect")}>{queue.deletion_protection ? "Unprotect" : "Protect"}</button>
            )}
            <button type="button" class="danger" onClick={() => setDialog("delete")}>Delete</button>
        </>
    );
    return (
        <Page title={visible(name)} under={under} actions={actions}>
            <Show of={loaded}>
                {(shown) => (
                    <Details queue={shown} path={path}>
                        <QueueMessages key={`${changes} ${part}`} path={path} queue={shown} part={part} onPart={setPart} />
                    </Details>
                )}
            </Show>
            {dialog === "pause" && (
                <ActionDialog title={`${verb} queue ${visible(name)}`} act={verb} done={`${verb}d queue ${name}`} onClose={close}
                    work={() => request("POST", route("groups", queue?.topic ?? "", verb.toLowerCase()), {}).then(changed)}>
                    <p>While the queue is paused, it accepts messages and acknowledgements, and delivers nothing. Messages still expire.</p>
                </ActionDialog>
            )}
            {dialog === "protect" && queue?.topic && (
                <ProtectionDialog topic={queue.topic} enabled={Boolean(queue.deletion_protection)} onClose={close} />
            )}
            {dialog === "replay" && <ReplayDialog path={path} name={name} isEntity={Boolean(entity)} changed={changed} onClose={close} />}
            {dialog === "purge" && (
                <ActionDialog title={`Purge queue ${visible(name)}`} act="Purge" danger done={`Purged queue ${name}`} onClose={close}
                    work={() => request("DELETE", `${path}/contents?subqueue=${part}`).then(changed)}>
                    <p>This permanently deletes {plural(purged.count ?? 0, purged.noun)}. Those that consumers hold remain.</p>
                </ActionDialog>
            )}
            {dialog === "delete" && (
                <DeleteDialog kind={entity?.kind ?? "queue"} name={name} work={() => request("DELETE", path).then(forget)} then="/queues"
                    onClose={close} loses={entity?.kind === "topic"
                        ? "Its subscriptions and their messages are permanently deleted."
                        : `Its ${held === undefined ? "messages" : plural(held, "message")} and its bindings are permanently deleted, `
                            + "and its consumers are canceled."} />
            )}
        </Page>
    );
}

function Details({ queue, path, children }: { queue: Queue; path: string; children: JSX.Element }): JSX.Element {
    const { message_stats: totals, policy, topic, service_bus: entity } = queue;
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
            {entity && <EntityCounts entity={entity} />}
            <QueueCharts depth={queue} rates={totals} />
            <dl class="pairs">
                {entity?.topic && (
                    <><dt>Subscribes to</dt><dd><a href={queueLink(queue.vhost, entity.topic)}>{visible(entity.topic)}</a></dd></>
                )}
                <dt>Stored in</dt>
                <dd>{topic ? <a href={route("topics", topic)}>{topic}</a> : "memory"}</dd>
                <dt>Node</dt><dd>{queue.node ?? none}</dd>
                {!entity && (
                    <>
                        <dt>Arguments</dt><dd class="text">{visible(fieldsText(queue.arguments))}</dd>
                        <dt>Policy</dt>
                        <dd class="text">{policy ? visible(`${policy}: ${fieldsText(queue.effective_policy_definition)}`) : none}</dd>
                    </>
                )}
                <dt>Since it was loaded</dt>
                <dd>
                    {count(totals?.publish)} published, {count(totals?.ack)} acknowledged, {count(totals?.dead_letter)} dead-lettered,
                    {" "}{count(totals?.reject_publish)} rejected while full
                </dd>
            </dl>
            {children}
            {entity && <EntitySections entity={entity} vhost={queue.vhost} />}
            <Bindings title="Bindings" path={`${path}/bindings`} end="source"
                subject={queue.exclusive || entity?.kind === "subscription" ? null : { ...queue, kind: "queue" }} />
            <Section title="Consumers">
                <Table label="Consumers" rows={queue.consumer_details ?? []} columns={consumerColumns}
                    rowKey={(consumer) => `${consumer.channel_details.name} ${consumer.consumer_tag}`}
                    empty={<p>{queue.consumers ? "Its consumers use another protocol, or belong to other users." : "No consumers."}</p>} />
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

interface ReplayProps { path: string; name: string; isEntity: boolean; changed: () => void; onClose: () => void }

function ReplayDialog({ path, name, isEntity, changed, onClose }: ReplayProps): JSX.Element {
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
            <p>
                {isEntity ? "Each dead letter becomes a new message of this entity. Those that receivers have locked stay."
                    : "Each message moves back to the queue that it came from. A message that cannot be moved stays here."}
            </p>
            <Field label="Number of messages" hint="Leave empty for all that are ready now.">
                <input type="number" min={1} value={limit} onInput={(event) => setLimit(event.currentTarget.value)} />
            </Field>
            {!isEntity && (
                <Field label="Destination queue" hint="Leave empty to use each message's x-death header.">
                    <input value={destination} autocomplete="off" spellcheck={false}
                        onInput={(event) => setDestination(event.currentTarget.value)} />
                </Field>
            )}
        </ActionDialog>
    );
}
