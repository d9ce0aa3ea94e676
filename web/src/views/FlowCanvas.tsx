import type { JSX } from "preact";
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import type { FlowEdge, FlowNode } from "../api/types";
import { type Index, isBehind, maxDrawn, type Selection } from "../flow/graph";
import { arrangeFlow, type Card, type Wire } from "../flow/layout";
import { flowLink, KindIcon, kindOf, nameOf, pageOf, perSecond, trafficOf } from "../flow/objects";
import { count, plural, rate, visible } from "../ui/format";

/** A drawing shrinks to fit, unless it would become smaller than this. It then scrolls at full size. */
const minScale = 0.7;

interface Props { index: Index; selection: Selection; focus: string | null; expand: (id: string) => void }

/** Draws the objects as a list of cards over an SVG of their connections. Each card also states its connections as text. */
export function FlowCanvas({ index, selection, focus, expand }: Props): JSX.Element {
    const { nodes, edges, hidden } = selection;
    const shape = JSON.stringify([nodes.map(({ id }) => id), edges.map(({ from, to }) => [from, to])]);
    const drawing = useMemo(() => arrangeFlow(nodes, edges), [shape]);
    const frame = useRef<HTMLDivElement>(null);
    const [available, setAvailable] = useState(0);
    const [active, setActive] = useState<string | null>(null);
    useLayoutEffect(() => {
        const measure = () => setAvailable(frame.current?.clientWidth ?? 0);
        const observer = new ResizeObserver(measure);
        measure();
        observer.observe(frame.current!);
        return () => observer.disconnect();
    }, []);
    useEffect(() => {
        const card = drawing.cards.get(focus ?? "");
        if (card && available > 0) {
            frame.current?.scrollTo({ left: card.x * scale - available / 2, top: card.y * scale - frame.current.clientHeight / 2 });
        }
    }, [focus, available > 0]);

    const fit = available / drawing.width;
    const scale = fit < minScale || fit > 1 ? 1 : fit;
    const place = ({ id }: FlowNode): Card => drawing.cards.get(id)!;
    const inReadingOrder = [...nodes].sort((a, b) => place(a).x - place(b).x || place(a).y - place(b).y);
    return (
        <div ref={frame} class="flow" role="group" aria-label="Flow diagram" tabIndex={0}>
            <div class="flow-sheet"
                style={{ width: `${Math.floor(drawing.width * scale)}px`, height: `${Math.ceil(drawing.height * scale)}px` }}>
                <div style={{ width: `${drawing.width}px`, height: `${drawing.height}px`, transform: `scale(${scale})` }}>
                    <svg width={drawing.width} height={drawing.height} aria-hidden="true">
                        {tones.map((tone) => (
                            <marker key={tone} id={`flow-${tone}`} class={tone} markerUnits="userSpaceOnUse" markerWidth="8"
                                markerHeight="8" refX="7" refY="4" orient="auto"><path d="M0 0L8 4L0 8z" /></marker>
                        ))}
                        {edges.map((edge, at) => (
                            <Edge key={`${edge.from}\n${edge.to}`} index={index} edge={edge} wire={drawing.wires[at]!}
                                isDimmed={active !== null && drawing.cards.has(active) && edge.from !== active && edge.to !== active} />
                        ))}
                    </svg>
                    <ul aria-label="Objects">
                        {inReadingOrder.map((node) => (
                            <ObjectCard key={node.id} index={index} node={node} card={place(node)} isFocus={node.id === focus}
                                edges={edges.filter(({ from, to }) => from === node.id || to === node.id)} hidden={hidden.get(node.id) ?? 0}
                                expand={nodes.length < maxDrawn ? () => expand(node.id) : null} setActive={setActive} />
                        ))}
                    </ul>
                </div>
            </div>
        </div>
    );
}

const tones = ["idle", "busy", "warning", "critical"] as const;

function toneOf(index: Index, edge: FlowEdge): (typeof tones)[number] {
    const client = index.nodes.get(edge.kind === "reads" ? edge.to : edge.from);
    return client?.level === "critical" && edge.kind !== "deadLetters" ? "critical"
        : isBehind(index, edge) ? "warning"
        : trafficOf(edge) === null ? "idle" : "busy";
}

function Edge({ index, edge, wire, isDimmed }: { index: Index; edge: FlowEdge; wire: Wire; isDimmed: boolean }): JSX.Element {
    const tone = toneOf(index, edge);
    const [above, below] = edge.kind === "deadLetters" ? ["dead", "letters"] : [trafficOf(edge), edge.lag ? `lag ${rate(edge.lag)}` : null];
    return (
        <g class={`flow-edge ${tone} ${edge.kind} ${isDimmed ? "dimmed" : ""}`}>
            <path d={wire.path} marker-end={edge.kind === "schema" ? undefined : `url(#flow-${tone})`} />
            {above && <text x={wire.x} y={wire.y - 7}>{above}</text>}
            {below && <text x={wire.x} y={wire.y + 15} class={isBehind(index, edge) ? "behind" : undefined}>{below}</text>}
        </g>
    );
}

/** Returns a sentence about an edge, from the point of view of the object that is not a topic. */
function describe(index: Index, edge: FlowEdge): string {
    const verb = { reads: "Reads", deadLetters: "Writes dead letters to", schema: "Describes" }[edge.kind] ?? "Writes to";
    const topic = index.nodes.get(edge.kind === "reads" ? edge.from : edge.to)!;
    const traffic = trafficOf(edge);
    return `${verb} ${topic.name}${traffic ? ` at ${traffic}` : ""}${edge.lag ? `, with a lag of ${plural(edge.lag, "record")}` : ""}.`;
}

function ObjectCard({ index, node, card, edges, hidden, isFocus, expand, setActive }: {
    index: Index; node: FlowNode; card: Card; edges: FlowEdge[]; hidden: number; isFocus: boolean;
    expand: (() => void) | null; setActive: (id: string | null) => void;
}): JSX.Element {
    const link = useRef<HTMLAnchorElement>(null);
    const [name, kind] = [nameOf(node), kindOf(node)];
    const title = `${kind.toLowerCase()} ${name}`;
    const status = node.recordRate ? `${perSecond(node.recordRate).replace("/s", "")} records/s` : node.status;
    const box = { left: card.x - card.width / 2, top: card.y - card.height / 2, width: card.width, height: card.height };
    const more = `+${count(hidden)}: show more connections of ${title}`;
    return (
        <li class={`flow-card kind-${node.kind} ${node.level ?? ""} ${isFocus ? "is-focus" : ""}`}
            style={Object.fromEntries(Object.entries(box).map(([side, pixels]) => [side, `${pixels}px`]))}
            onMouseEnter={() => setActive(node.id)} onMouseLeave={() => setActive(null)}>
            <span class="flow-kind"><KindIcon node={node} />{kind}</span>
            <a ref={link} class="flow-name" href={pageOf(index, node)} title={node.problem ? `${name}\n${visible(node.problem)}` : name}
                onFocus={() => setActive(node.id)} onBlur={() => setActive(null)}>{name}</a>
            <span class="flow-status">{node.level && <b aria-hidden="true">!</b>}{visible(status ?? "")}</span>
            <span class="unseen">{node.problem} {node.kind !== "topic" && edges.map((edge) => describe(index, edge)).join(" ")}</span>
            {!isFocus && (
                <a class="flow-focus" href={flowLink(node.id)} aria-label={`Start from ${title}`} title="Start from here"
                    onClick={() => link.current?.focus({ preventScroll: true })}>
                    <svg viewBox="0 0 16 16" aria-hidden="true"><path d="M3 6V3h3M10 3h3v3M13 10v3h-3M6 13H3v-3" /></svg>
                </a>
            )}
            {hidden > 0 && (expand
                ? <button type="button" class="flow-more" aria-label={more} title={more} onClick={() => {
                    link.current?.focus({ preventScroll: true }); // The button disappears with the last hidden neighbour.
                    expand();
                }}>+{count(hidden)}</button>
                : <span class="flow-more">+{count(hidden)}</span>)}
        </li>
    );
}
