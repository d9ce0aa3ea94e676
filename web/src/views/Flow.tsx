import type { JSX } from "preact";
import { useMemo, useRef, useState } from "preact/hooks";
import type { FlowGraph, FlowNode } from "../api/types";
import { defaultFocus, type Index, indexOf, isUnconnected, maxDrawn, search, select, severity } from "../flow/graph";
import { flowLink, KindIcon, kindOf, nameOf, pageOf } from "../flow/objects";
import { useFlow } from "../flow/useFlow";
import { go, useParam } from "../router";
import { count, plural, visible } from "../ui/format";
import { Omissions, Page, Section, Show } from "../ui/parts";
import { FlowCanvas } from "./FlowCanvas";

const maxListed = 24;
const maxProblems = 10;

/** How records move through the cluster, with rates, lag and failures. */
export function Flow(): JSX.Element {
    const loaded = useFlow();
    return <Page title="Flow"><Show of={loaded}>{(graph) => <Explorer graph={graph} />}</Show></Page>;
}

function Explorer({ graph }: { graph: FlowGraph }): JSX.Element {
    const index = useMemo(() => indexOf(graph), [graph]);
    const [requested] = useParam("focus");
    const [text, setText] = useParam("q");

    // The default focus must not jump to whichever topic is the busiest at each update.
    const automatic = useRef<string | null>(null);
    const suggested = useMemo(() => defaultFocus(index), [index]);
    automatic.current = suggested !== null && !graph.pending && index.nodes.has(automatic.current ?? "") ? automatic.current : suggested;
    const start = index.nodes.get(requested) ?? index.nodes.get(automatic.current ?? "");
    const focus = start?.id ?? null;

    const [expansions, setExpansions] = useState({ focus, ids: [] as string[] });
    const expanded = expansions.focus === focus ? expansions.ids : [];
    const selection = useMemo(() => select(index, focus, expanded), [index, focus, expanded.length]);
    const found = useMemo(() => search(index, text), [index, text]);
    const unconnected = start ? [] : graph.nodes.filter((node) => isUnconnected(index, node));
    const searches = text.trim() !== "";
    const total = plural(graph.nodes.length, "object");
    return graph.nodes.length === 0 ? <Empty graph={graph} /> : (
        <>
            <form class="tools flow-tools" role="search" onSubmit={(event) => {
                event.preventDefault();
                found.slice(0, 1).forEach(({ id }) => go(flowLink(id)));
            }}>
                <div class="search">
                    <input type="search" data-search value={text} placeholder="Find an object to start from" spellcheck={false}
                        aria-label="Find an object to start from" autocomplete="off"
                        onInput={(event) => setText(event.currentTarget.value)} />
                </div>
                <span class="muted figures" role="status">
                    {searches ? `${plural(found.length, "match", "matches")} in ${total}`
                        : start ? <>Showing {count(selection.nodes.length)} of {total}, starting from <bdi>{nameOf(start)}</bdi></>
                        : total}
                </span>
                {requested !== "" && <a class="button" href="/flow">{suggested === null ? "Show all" : "Start over"}</a>}
            </form>
            {searches && <Chips label="Matches" nodes={found} linkOf={({ id }) => flowLink(id)} />}
            {requested !== "" && !index.nodes.has(requested) && !graph.pending && (
                <p role="note">
                    <code>{visible(requested)}</code> is not in the graph. It may be internal, deleted, idle or hidden by ACLs.
                </p>
            )}
            {selection.nodes.length >= maxDrawn && (
                <p role="note">The diagram has reached its limit of {maxDrawn} objects. Start from another object to see more.</p>
            )}
            {selection.nodes.length > 0 && (
                <FlowCanvas index={index} selection={selection} focus={focus}
                    expand={(id) => setExpansions({ focus, ids: [...expanded, id] })} />
            )}
            <Problems index={index} />
            {unconnected.length > 0 && (
                <Section title="Not connected" aside="No recent client, group or service uses these">
                    <Chips label="Not connected" nodes={unconnected} linkOf={(node) => pageOf(index, node)} />
                </Section>
            )}
            <Omissions sentences={graph.omissions} />
        </>
    );
}

const Empty = ({ graph }: { graph: FlowGraph }): JSX.Element => (
    <>
        <div class="empty">
            <p><strong>There is nothing to draw yet.</strong></p>
            <p><a href="/topics">Create a topic</a> and write to it, or run <code>actorbroker demo</code> for a node with sample data.</p>
        </div>
        <Omissions sentences={graph.omissions} />
    </>
);

function Chips({ label, nodes, linkOf }: { label: string; nodes: FlowNode[]; linkOf: (node: FlowNode) => string }): JSX.Element | null {
    return nodes.length === 0 ? null : (
        <ul class="chips" aria-label={label}>
            {nodes.slice(0, maxListed).map((node) => (
                <li key={node.id}>
                    <a class="chip" href={linkOf(node)} title={`${kindOf(node)} ${nameOf(node)}`}>
                        <KindIcon node={node} /><span class="unseen">{kindOf(node)} </span><bdi>{nameOf(node)}</bdi>
                    </a>
                </li>
            ))}
            {nodes.length > maxListed && <li class="muted">and {count(nodes.length - maxListed)} more; search to narrow the list</li>}
        </ul>
    );
}

/** Lists the failures of the whole graph, including those outside the diagram. */
function Problems({ index }: { index: Index }): JSX.Element | null {
    const failed = index.graph.nodes.filter((node) => node.level).sort((a, b) => severity(b) - severity(a));
    return failed.length === 0 ? null : (
        <Section title="Needs attention" aside={failed.length > maxProblems && `The first ${maxProblems} of ${count(failed.length)}`}>
            <ul class="flow-problems">
                {failed.slice(0, maxProblems).map((node) => (
                    <li key={node.id} class={node.level ?? ""}>
                        <a href={pageOf(index, node)}>{kindOf(node)} <bdi>{nameOf(node)}</bdi></a>
                        <span>{visible(node.problem ?? "")}</span>
                        <a href={flowLink(node.id)} aria-label={`Show in the diagram: ${nameOf(node)}`}>Show in the diagram</a>
                    </li>
                ))}
            </ul>
        </Section>
    );
}
