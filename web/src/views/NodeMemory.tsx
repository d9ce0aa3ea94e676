import type { JSX } from "preact";
import type { Node } from "../api/types";
import { bytes } from "../ui/format";
import { Section, Tag } from "../ui/parts";
import { type Column, Table } from "../ui/Table";

type Memory = NonNullable<Node["memory"]>;

const columns: Column<Memory["holders"][number]>[] = [
    { id: "user", head: "User", value: (one) => one.user, title: (one) => one.user, cell: (one) => one.user },
    { id: "use", head: "Use", width: 9, value: (one) => one.use, cell: (one) => one.use },
    { id: "held", head: "Held", width: 6.4, number: true, value: (one) => one.bytes, cell: (one) => bytes(one.bytes) },
    { id: "state", head: "State", width: 7, from: "medium", cell: (one) => one.isHeldBack && <Tag level="warning">held back</Tag> },
];

/** Lists who holds a node's shared memory. */
export const NodeMemory = ({ memory }: { memory: Memory }): JSX.Element => (
    <Section title="Shared memory" aside={`${bytes(memory.usedBytes)} of ${bytes(memory.sharedBytes)} in use`}>
        <Table label="Holders of memory" rows={memory.holders} columns={columns} rowKey={(one) => `${one.user} ${one.use}`}
            sort="-held" param="memory" empty={<p>No user holds any memory.</p>} />
    </Section>
);
