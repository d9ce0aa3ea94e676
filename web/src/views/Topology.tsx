import type { JSX } from "preact";
import { useEffect, useId, useState } from "preact/hooks";
import { asProblem, useApi } from "../api/hooks";
import type { Problem, TopologyDescription, TopologyNode } from "../api/types";
import { route } from "../router";
import { Failure, Section, Show, Skeleton } from "../ui/parts";
import type { Box, Drawing } from "../ui/topologyLayout";

/** The processors of a streams group, with one graph for each subtopology and global store. */
export function Topology({ group }: { group: string }): JSX.Element {
    const loaded = useApi<TopologyDescription>(route("groups", group, "topology"), 30_000);
    return (
        <Section title="Topology">
            <Show of={loaded}>{({ subtopologies, globalStores }) => subtopologies.length + globalStores.length === 0 ? (
                <p class="muted">
                    The application has not sent its topology. ActorBroker.Streams sends it, as do Kafka Streams 4.4 and later
                    unless <code>topology.description.push.enabled</code> is false.
                </p>
            ) : (
                <div class="topology">
                    {subtopologies.filter((part) => part.nodes.length > 0)
                        .map((part) => <Graph key={part.id} title={`Subtopology ${part.id}`} nodes={part.nodes} />)}
                    {globalStores.map(({ source, processor }) => <Graph key={source.name} title="Global store" nodes={[source, processor]} />)}
                </div>
            )}</Show>
        </Section>
    );
}

function Graph({ title, nodes }: { title: string; nodes: TopologyNode[] }): JSX.Element {
    const [drawing, setDrawing] = useState<Drawing | null>(null);
    const [problem, setProblem] = useState<Problem | null>(null);
    const arrow = useId();
    useEffect(() => {
        import("../ui/topologyLayout").then(({ arrange }) => setDrawing(arrange(nodes))).catch((error: unknown) => setProblem(asProblem(error)));
    }, [JSON.stringify(nodes)]);
    return (
        <figure tabIndex={0} aria-label={title}>
            <figcaption>{title}</figcaption>
            {problem ? <Failure problem={problem} /> : !drawing ? <Skeleton rows={3} /> : (
                <svg width={drawing.width} height={drawing.height}>
                    <desc>{nodes.flatMap((node) => node.successors.map((next) => `${node.name} sends to ${next}.`)).join(" ")}</desc>
                    <marker id={arrow} markerWidth="7" markerHeight="6" refX="7" refY="3" orient="auto"><path d="M0 0L7 3L0 6z" /></marker>
                    {drawing.edges.map((points, index) => (
                        <polyline key={index} points={points.map(({ x, y }) => `${x},${y}`).join(" ")} marker-end={`url(#${arrow})`} />
                    ))}
                    {drawing.boxes.map((box, index) => <Shape key={index} box={box} />)}
                </svg>
            )}
        </figure>
    );
}

function Shape({ box }: { box: Box }): JSX.Element {
    const isTopic = box.kind === "topic";
    return (
        <g class={isTopic ? "topology-topic" : undefined} transform={`translate(${box.x} ${box.y})`}>
            <rect x={-box.width / 2} y={-box.height / 2} width={box.width} height={box.height} rx={isTopic ? box.height / 2 : 5} />
            <text y="-3">{box.name}</text>
            <text y="13" class="muted">{box.caption}</text>
        </g>
    );
}
