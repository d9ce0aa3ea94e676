import type { JSX } from "preact";
import { useMemo, useRef, useState } from "preact/hooks";
import { asProblem, type Loaded } from "../api/hooks";
import { topicColumns, type Vocabulary } from "../api/sql";
import { identifier } from "../sql/keywords";
import { linesOf, type Relation, relationsOf, type TreeLine } from "../sql/relations";
import type { ResultColumn } from "../sql/results";
import { visible } from "../ui/format";

// Only the lines near the visible part are in the page. The style sheet has the same heights.
const lineHeight = 26;
const pageLines = 9;
const margin = 10;

/** The streams, tables and topics that the user may see, as a tree whose names can be inserted into the editor. */
export function SqlBrowser({ vocabulary, insert }: { vocabulary: Loaded<Vocabulary>; insert: (sql: string) => void }): JSX.Element {
    const [search, setSearch] = useState("");
    const [toggled, setToggled] = useState<ReadonlyMap<string, boolean>>(new Map());
    const [loaded, setLoaded] = useState<ReadonlyMap<string, ResultColumn[]>>(new Map());
    const [loading, setLoading] = useState<readonly string[]>([]);
    const [failure, setFailure] = useState<string | null>(null);
    const [activeId, setActiveId] = useState<string | null>(null);
    const [top, setTop] = useState(0);
    const tree = useRef<HTMLDivElement>(null);
    const relations = useMemo(() => (vocabulary.data ? relationsOf(vocabulary.data) : []), [vocabulary.data]);
    const lines = useMemo(() => linesOf(relations, search, toggled, loaded), [relations, search, toggled, loaded]);
    const active = Math.max(0, lines.findIndex(({ id }) => id === activeId));

    const setOpen = (id: string, isOpen: boolean) => setToggled((before) => new Map(before).set(id, isOpen));
    const toggle = async ({ id, name, columns }: Relation, isOpen: boolean) => {
        setOpen(id, isOpen);
        setFailure(null);
        if (!isOpen || columns || loading.includes(id)) {
            return;
        }

        setLoading((before) => [...before, id]);
        try {
            const sampled = await topicColumns(name);
            setLoaded((before) => new Map(before).set(id, sampled));
        } catch (error) {
            setOpen(id, false);
            setFailure(`Failed to load the columns of ${name}: ${asProblem(error).message}`);
        }

        setLoading((before) => before.filter((other) => other !== id));
    };
    const pick = ({ relation, column }: TreeLine) => insert(column ? identifier(column.name) : relation.sql);
    const moveTo = (wanted: number) => {
        const [box, index] = [tree.current!, Math.max(0, Math.min(lines.length - 1, wanted))];
        setActiveId(lines[index]!.id);
        box.scrollTop = Math.min(index * lineHeight, Math.max(box.scrollTop, (index + 1) * lineHeight - box.clientHeight));
    };
    const onKeyDown = (event: KeyboardEvent) => {
        const line = lines[active]!;
        const action = ({
            ArrowDown: () => moveTo(active + 1),
            ArrowUp: () => moveTo(active - 1),
            PageDown: () => moveTo(active + pageLines),
            PageUp: () => moveTo(active - pageLines),
            Home: () => moveTo(0),
            End: () => moveTo(Infinity),
            ArrowRight: () => (line.isOpen === false ? void toggle(line.relation, true) : lines[active + 1]?.column && moveTo(active + 1)),
            ArrowLeft: () => (line.column ? moveTo(active - line.position) : void toggle(line.relation, false)),
            Enter: () => pick(line),
        } as Record<string, () => void>)[event.key];
        if (action && !event.altKey && !event.ctrlKey && !event.metaKey) {
            event.preventDefault();
            action();
        }
    };
    const onSearch = (text: string) => {
        setSearch(text);
        setActiveId(null);
        setTop(0);
        tree.current?.scrollTo(0, 0);
    };

    const first = Math.max(0, Math.min(top, lines.length - pageLines) - margin);
    const near = Array.from({ length: pageLines + 2 * margin }, (_, offset) => first + offset);
    const shown = [...new Set([active, ...near])].filter((index) => index < lines.length).sort((a, b) => a - b);
    const nothing = vocabulary.problem?.message ?? (!vocabulary.data ? "Loading…" : search ? "No name matches." : "There are no topics.");
    return (
        <section class="sql-browser" aria-label="Topics and columns">
            <input type="search" value={search} placeholder="Search topics and columns" aria-label="Search topics and columns"
                spellcheck={false} autocomplete="off" onInput={(event) => onSearch(event.currentTarget.value)}
                onKeyDown={(event) => event.key === "ArrowDown" && (event.preventDefault(), tree.current?.focus())} />
            {lines.length === 0 ? <p class="muted" role="status">{nothing}</p> : (
                <div ref={tree} role="tree" tabIndex={0} aria-label="Streams, tables and topics. Enter inserts a name."
                    aria-activedescendant={`sql-line-${active}`} onKeyDown={onKeyDown}
                    onScroll={(event) => setTop(Math.floor(event.currentTarget.scrollTop / lineHeight))}>
                    <div role="none" style={{ height: `${lines.length * lineHeight}px` }}>
                        {shown.map((index) => {
                            const line = lines[index]!;
                            return (
                                <Line key={line.id} line={line} index={index} isActive={index === active}
                                    isLoading={loading.includes(line.id)} onClick={(isToggle) => {
                                        setActiveId(line.id);
                                        return isToggle ? void toggle(line.relation, !line.isOpen) : pick(line);
                                    }} />
                            );
                        })}
                    </div>
                </div>
            )}
            {failure && <p class="failure" role="alert">{visible(failure)}</p>}
        </section>
    );
}

function Line({ line: { relation, column, isOpen, position, siblings }, index, isActive, isLoading, onClick }: {
    line: TreeLine; index: number; isActive: boolean; isLoading: boolean; onClick: (isToggle: boolean) => void;
}): JSX.Element {
    const name = visible((column ?? relation).name);
    const detail = isLoading ? "loading…" : visible(column?.type ?? relation.kind);
    return (
        <div id={`sql-line-${index}`} role="treeitem" aria-level={column ? 2 : 1} aria-posinset={position} aria-setsize={siblings}
            aria-expanded={isOpen} aria-selected={isActive} title={`${name} ${detail}`} style={{ top: `${index * lineHeight}px` }}
            onClick={(event) => onClick((event.target as Element).matches(".twisty"))}>
            {!column && <span class="twisty" aria-hidden="true" title="Columns">{isOpen ? "▼" : "▶"}</span>}
            <span class="mono">{name}</span> <span class="muted">{detail}</span>
        </div>
    );
}
