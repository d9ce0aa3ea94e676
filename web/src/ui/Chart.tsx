import type { JSX } from "preact";
import { useEffect, useRef } from "preact/hooks";
import type uPlot from "uplot";
import type { History } from "../api/types";
import { bytes, rate } from "./format";
import { theme } from "./theme";

/** A line of a chart: a metric of a subject. */
export interface Line { subject: string; metric: string; name: string }

type Unit = "bytes" | "bytes/s" | "records/s" | "records";

const format: Record<Unit, (value: number | null) => string> = {
    "bytes": bytes,
    "bytes/s": (value) => (value === null ? bytes(value) : `${bytes(value)}/s`),
    "records/s": (value) => (value === null ? rate(value) : `${rate(value)}/s`),
    "records": rate,
};

/** A time series, drawn by uPlot, which is loaded with the first of them. Its caption has the values of `now`, or the last ones. */
export function Chart({ title, history, lines, unit, now }: { title: string; history: readonly History[] | null; lines: readonly Line[]; unit: Unit; now?: readonly number[] | null }): JSX.Element {
    const place = useRef<HTMLDivElement>(null);
    const plot = useRef<uPlot | null>(null);
    const data = toColumns(history, lines);
    const measured = data.slice(1).some((column) => column.some((value) => value !== null));
    const shape = `${theme.value}|${lines.map((line) => line.name).join()}|${measured}`;
    const latest = useRef(data);
    latest.current = data;

    useEffect(() => {
        const box = place.current;
        if (!measured || !box) {
            return;
        }

        let gone = false;
        let observer: ResizeObserver | null = null;
        void import("./plot").then(({ draw }) => {
            if (!gone) {
                plot.current = draw(box, lines.map((line) => line.name), unit.startsWith("bytes"), format[unit], latest.current as uPlot.AlignedData);
                observer = new ResizeObserver(() => plot.current?.setSize({ width: box.clientWidth, height: 150 }));
                observer.observe(box);
            }
        });
        return () => {
            gone = true;
            observer?.disconnect();
            plot.current?.destroy();
            plot.current = null;
        };
    }, [shape]);

    useEffect(() => plot.current?.setData(data as uPlot.AlignedData), [history]);

    return (
        <figure class="chart">
            <figcaption>
                <span class="chart-title">{title}</span>
                {lines.map((line, index) => {
                    const values = (data[index + 1] ?? []).filter((value) => value !== null);
                    return <span key={line.name} class={`line line-${index}`}>{lines.length > 1 ? `${line.name} ` : ""}<b>{format[unit](now?.[index] ?? values.at(-1) ?? null)}</b></span>;
                })}
            </figcaption>
            {measured ? <div ref={place} class="plot" aria-hidden="true" />
                : <div class="plot unmeasured">{history === null ? "Loading…" : "No data yet. Metrics are sampled every 10 seconds."}</div>}
        </figure>
    );
}

/** What is drawn at least, so that the first minutes of a cluster don't look like a day. */
const leastSteps = 30;

/** The shape of uPlot: times in seconds, then a column for each line. Begins where something was first measured. */
function toColumns(history: readonly History[] | null, lines: readonly Line[]): (number | null)[][] {
    const found = lines.map((line) => history?.find((one) => one.subject === line.subject));
    const first = found.find((one) => one !== undefined);
    const length = Math.max(0, ...found.map((one, index) => one?.metrics[lines[index]!.metric]?.length ?? 0));
    const times = Array.from({ length }, (_, step) => ((first?.fromMs ?? 0) + step * (first?.stepMs ?? 0)) / 1000);
    const columns = lines.map((line, index) => times.map((_, step) => found[index]?.metrics[line.metric]?.[step] ?? null));
    const measured = times.findIndex((_, step) => columns.some((column) => column[step] !== null));
    const begin = Math.max(0, Math.min(measured, length - leastSteps));
    return [times, ...columns].map((column) => column.slice(begin));
}
