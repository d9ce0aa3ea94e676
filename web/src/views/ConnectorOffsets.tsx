import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { request } from "../api/client";
import { connectPath, mayChangeConnectors } from "../api/connect";
import { useApi } from "../api/hooks";
import { visible } from "../ui/format";
import { ActionDialog, Field, Show } from "../ui/parts";
import { type Column, Table } from "../ui/Table";

/** A partition and its offset, as JSON text. */
interface Row { partition: string; offset: string }

const columns: Column<Row>[] = [
    { id: "partition", head: "Partition", value: (row) => row.partition, title: (row) => row.partition,
        cell: (row) => <code>{visible(row.partition)}</code> },
    { id: "offset", head: "Offset", title: (row) => row.offset, cell: (row) => <code>{visible(row.offset)}</code> },
];

export function ConnectorOffsets({ name, stopped }: { name: string; stopped: boolean }): JSX.Element {
    const path = connectPath("connectors", name, "offsets");
    const loaded = useApi<{ offsets: { partition: unknown; offset: unknown }[] }>(path, 3000);
    const rows = (loaded.data?.offsets ?? [])
        .map((one) => ({ partition: JSON.stringify(one.partition), offset: JSON.stringify(one.offset) }));
    const [edited, setEdited] = useState<Row | null>(null);
    const [resets, setResets] = useState(false);
    const close = () => {
        setEdited(null);
        setResets(false);
        loaded.reload();
    };
    const save = async ({ partition, offset }: Row) => {
        JSON.parse(offset); // Only a check: the text itself is sent, so that 64-bit numbers keep their digits.
        await request("PATCH", path,
            new Blob([`{"offsets":[{"partition":${partition},"offset":${offset}}]}`], { type: "application/json" }));
    };
    const edit: Column<Row> = { id: "edit", head: "Action", width: 6.5,
        cell: (row) => <button type="button" class="small" disabled={!stopped} onClick={() => setEdited(row)}>Change</button> };
    return (
        <>
            {mayChangeConnectors() && (
                <div class="ticks">
                    <button type="button" disabled={!stopped || rows.length === 0} onClick={() => setResets(true)}>Reset offsets</button>
                    {!stopped && <span class="muted">Stop the connector to change its offsets.</span>}
                </div>
            )}
            <Show of={loaded}>
                {() => <Table label="Offsets" rows={rows} columns={mayChangeConnectors() ? [...columns, edit] : columns} sort="partition"
                    rowKey={(row) => row.partition} empty={<p>The connector has no committed offsets.</p>} />}
            </Show>
            {resets && (
                <ActionDialog title={`Reset the offsets of ${name}`} act="Reset" danger work={() => request("DELETE", path)}
                    done="Reset the offsets" onClose={close}>
                    <p>When it resumes, the connector starts over and may copy all data again.</p>
                </ActionDialog>
            )}
            {edited && (
                <ActionDialog title="Change an offset" act="Save" work={() => save(edited)} done="Changed the offset" onClose={close}>
                    <p class="text">{visible(edited.partition)}</p>
                    <Field label="Offset" hint="A JSON object, or null to reset this partition.">
                        <textarea rows={4} value={edited.offset} spellcheck={false}
                            onInput={(event) => setEdited({ ...edited, offset: event.currentTarget.value })} />
                    </Field>
                </ActionDialog>
            )}
        </>
    );
}
