import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { has, request } from "../api/client";
import { useApi } from "../api/hooks";
import type { DeletedTopic } from "../api/types";
import { go, route } from "../router";
import { count, plural, time } from "../ui/format";
import { ActionDialog, DeleteDialog, Field, Section, Tag } from "../ui/parts";
import { type Column, Table } from "../ui/Table";

/** The deleted topics that can return. Nothing is shown if there are none, or the user may not list them. */
export function DeletedTopics(): JSX.Element | null {
    const loaded = useApi<DeletedTopic[]>(has("GET", "/deleted-topics") ? "/deleted-topics" : null, 15_000);
    const [dialog, setDialog] = useState<{ kind: "undelete" | "purge"; topic: DeletedTopic } | null>(null);
    if (!loaded.data?.length) {
        return null;
    }

    const close = () => {
        setDialog(null);
        loaded.reload();
    };
    const columns: Column<DeletedTopic>[] = [
        { id: "name", head: "Name", value: (topic) => topic.name, title: (topic) => `ID ${topic.id}`,
            cell: (topic) => <>{topic.name}{topic.offlinePartitions.length > 0 && <> <Tag level="warning">offline</Tag></>}</> },
        { id: "partitions", head: "Partitions", width: 7, from: "wide", number: true, value: (topic) => topic.partitions,
            cell: (topic) => count(topic.partitions) },
        { id: "deleted", head: "Deleted", width: 12, from: "medium", value: (topic) => topic.deletedAtMs,
            cell: (topic) => time(topic.deletedAtMs) },
        { id: "expires", head: "Expires", width: 12, from: "medium", value: (topic) => topic.expiresAtMs,
            cell: (topic) => time(topic.expiresAtMs) },
        { id: "actions", head: "Actions", width: 12, value: () => null, cell: (topic) => has("POST", "/deleted-topics/{id}/undelete") && (
            <>
                <button type="button" class="small" onClick={() => setDialog({ kind: "undelete", topic })}>Undelete</button>{" "}
                <button type="button" class="small danger" onClick={() => setDialog({ kind: "purge", topic })}>Purge</button>
            </>
        ) },
    ];
    return (
        <Section title="Deleted topics">
            <Table label="Deleted topics" rows={loaded.data} columns={columns} rowKey={(topic) => topic.id} empty={null} />
            {dialog?.kind === "undelete" && <Undelete topic={dialog.topic} onClose={close} />}
            {dialog?.kind === "purge" && (
                <DeleteDialog kind="topic" name={dialog.topic.name} then="/topics" onClose={close}
                    work={() => request("DELETE", route("deleted-topics", dialog.topic.id))}
                    loses="This permanently destroys the deleted topic and all its records. It cannot be undeleted afterwards." />
            )}
        </Section>
    );
}

function Undelete({ topic, onClose }: { topic: DeletedTopic; onClose: () => void }): JSX.Element {
    const [name, setName] = useState(topic.name);
    const [allowOffline, setAllowOffline] = useState(false);
    const offline = topic.offlinePartitions.length;
    const work = async () => {
        await request("POST", route("deleted-topics", topic.id, "undelete"), { name, allowOffline });
        go(route("topics", name));
    };
    return (
        <ActionDialog title={`Undelete topic ${topic.name}`} act="Undelete" ready={name !== "" && (offline === 0 || allowOffline)}
            work={work} done={`Undeleted topic ${name}`} onClose={onClose}>
            <p>The topic returns with its records, its settings and its groups' positions.</p>
            <Field label="Name" hint="Choose another name if a new topic has this one">
                <input value={name} required maxLength={249} pattern="[a-zA-Z0-9._\-]+" autocomplete="off" spellcheck={false}
                    onInput={(event) => setName(event.currentTarget.value)} />
            </Field>
            {offline > 0 && (
                <label class="check">
                    <input type="checkbox" checked={allowOffline} onChange={(event) => setAllowOffline(event.currentTarget.checked)} />
                    Continue with {plural(offline, "offline partition")}
                </label>
            )}
        </ActionDialog>
    );
}

/** Protects a topic, or the queue that it stores, against deletion, or lifts the protection. */
export function ProtectionDialog({ topic, enabled, onClose }: { topic: string; enabled: boolean; onClose: () => void }): JSX.Element {
    return (
        <ActionDialog title={enabled ? `Lift the protection of ${topic}` : `Protect ${topic}`} act={enabled ? "Lift protection" : "Protect"}
            ready danger={enabled} done={enabled ? `${topic} can be deleted again` : `Protected ${topic}`} onClose={onClose}
            work={() => request("PUT", route("topics", topic, "deletion-protection"), { enabled: !enabled })}>
            <p>{enabled ? "Users with the permission can delete it again." : "No API can delete it until the protection is lifted."}</p>
        </ActionDialog>
    );
}
