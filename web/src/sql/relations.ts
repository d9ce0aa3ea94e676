import type { Vocabulary } from "../api/sql";
import { matcher } from "../ui/Table";
import { identifier, topicIdentifier } from "./keywords";
import type { ResultColumn } from "./results";

/** A stream, table or topic. A topic's columns are unknown until they are loaded. */
export interface Relation { id: string; name: string; kind: string; sql: string; columns?: ResultColumn[] | undefined }

/** A line of the browser: a relation, or one of its columns. `position` counts from 1 among `siblings` lines. */
export interface TreeLine { id: string; relation: Relation; column?: ResultColumn; isOpen?: boolean; position: number; siblings: number }

export const isInternal = (topic: string): boolean => /^_|ksql_processing_log$/.test(topic);

export function relationsOf({ sources, topics }: Vocabulary): Relation[] {
    const names = new Set(sources.map(({ name }) => name));
    const declared = [...sources].sort((a, b) => a.type.localeCompare(b.type) || a.name.localeCompare(b.name))
        .map(({ name, type, columns }) => ({ id: `source ${name}`, name, kind: type.toLowerCase(), sql: identifier(name), columns }));

    // A topic with the exact name of a stream or table cannot be named in a query.
    const plain = topics.filter((name) => !names.has(name))
        .map((name) => ({ id: `topic ${name}`, name, kind: "topic", sql: topicIdentifier(name, names) }));
    return [...declared, ...plain.filter(({ name }) => !isInternal(name)), ...plain.filter(({ name }) => isInternal(name))];
}

/**
 * Returns the lines that match a search. A relation that matches only through its columns starts open, with those columns.
 * `toggled` has the relations that the user opened or closed.
 */
export function linesOf(relations: Relation[], search: string, toggled: ReadonlyMap<string, boolean>,
    loaded: ReadonlyMap<string, ResultColumn[]>): TreeLine[] {
    const matches = matcher(search);
    const found = relations.flatMap((relation) => {
        const byName = matches(relation.name);
        const columns = (relation.columns ?? loaded.get(relation.id) ?? []).filter(({ name }) => matches(`${relation.name} ${name}`));
        return byName || columns.length > 0 ? [{ relation, columns, isOpen: toggled.get(relation.id) ?? !byName }] : [];
    });
    return found.flatMap(({ relation, columns, isOpen }, index) => [
        { id: relation.id, relation, isOpen, position: index + 1, siblings: found.length },
        ...(isOpen ? columns : []).map((column, at) =>
            ({ id: `${relation.id}\n${column.name}`, relation, column, position: at + 1, siblings: columns.length })),
    ]);
}
