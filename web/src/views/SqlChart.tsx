import type { JSX } from "preact";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import type uPlot from "uplot";
import { type Axes, type Grid, toSeries } from "../sql/results";
import { count, visible } from "../ui/format";
import { drawWindows } from "../ui/plot";
import { theme } from "../ui/theme";

/** One numeric column of a windowed result over time, with a line for each key. */
export function SqlChart({ grid: { columns, rows }, axes }: { grid: Grid; axes: Axes }): JSX.Element {
    const [value, setValue] = useState(axes.values.at(-1)!);
    const { names, data, total } = useMemo(() => toSeries(rows, axes, value), [rows, value]);
    const titleOf = (index: number) => columns[index]!.label ?? columns[index]!.name;
    const labels = names.map((name) => visible(name || titleOf(value)));
    const place = useRef<HTMLDivElement>(null);
    const plot = useRef<uPlot | null>(null);

    useEffect(() => {
        const box = place.current!;
        const drawn = drawWindows(box, labels, data as uPlot.AlignedData);
        const observer = new ResizeObserver(() => drawn.setSize({ width: box.clientWidth, height: box.clientHeight }));
        observer.observe(box);
        plot.current = drawn;
        return () => {
            observer.disconnect();
            drawn.destroy();
        };
    }, [theme.value, JSON.stringify(labels)]);
    useEffect(() => plot.current?.setData(data as uPlot.AlignedData), [data]);

    return (
        <figure class="chart">
            <figcaption>
                <select class="chart-title" aria-label="Charted column" value={value}
                    onChange={(event) => setValue(Number(event.currentTarget.value))}>
                    {axes.values.map((index) => <option key={index} value={index}>{titleOf(index)}</option>)}
                </select>
                {labels.map((label, index) => <span key={index} class={`line line-${index}`}>{label}</span>)}
                {total > names.length && <span>The largest {names.length} of {count(total)} keys</span>}
            </figcaption>
            <div ref={place} class="plot" aria-hidden="true" />
        </figure>
    );
}
