import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";

/** Round steps of bytes: 1, 2, 5, 10, 20, 50, 100, 200, 500 of each unit. */
const steps = [0, 1, 2, 3, 4].flatMap((unit) => [1, 2, 5, 10, 20, 50, 100, 200, 500].map((value) => value * 1024 ** unit));

/** Steps of the time axis, in seconds: whole minutes, as its labels are. */
const intervals = [1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720, 1440].map((minutes) => minutes * 60);

const colour = (name: string): string => getComputedStyle(document.documentElement).getPropertyValue(name).trim();

const axisStyle = (): uPlot.Axis => ({
    stroke: colour("--muted"), font: "11px system-ui, sans-serif", grid: { stroke: colour("--line"), width: 1 }, ticks: { show: false },
});

/** Draws query results, which can be sparse or negative and can span milliseconds or years. */
export function drawWindows(place: HTMLElement, names: readonly string[], data: uPlot.AlignedData): uPlot {
    const compact = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 });
    return new uPlot({
        width: place.clientWidth,
        height: place.clientHeight,
        padding: [8, 24, 0, 0],
        legend: { show: false },
        cursor: { drag: { x: false, y: false } },
        scales: {
            x: { range: (plot, low, high) => (plot.data[0].length === 1 ? [low - 60, low + 60] : [low, high]) },
            y: { range: (_plot, low, high) => [Math.min(0, low * 1.1), high > 0 ? high * 1.1 : 1] },
        },
        axes: [{ ...axisStyle(), space: 80 }, { ...axisStyle(), values: (_plot, splits) => splits.map((value) => compact.format(value)) }],
        series: [{}, ...names.map((label, index) => ({ label, stroke: colour(`--line-${index}`), width: 1.5, spanGaps: true }))],
        hooks: { setCursor: [(plot) => tell(plot, (value) => String(value ?? "–"))] },
    }, data, place);
}

/** Draws a chart in the page's own colours, 150 pixels high. */
export function draw(place: HTMLElement, names: readonly string[], inBytes: boolean, format: (value: number | null) => string, data: uPlot.AlignedData): uPlot {
    const axis = axisStyle();
    return new uPlot({
        width: place.clientWidth,
        padding: [8, 18, 0, 0],
        height: 150,
        legend: { show: false },
        cursor: { points: { size: 5 }, drag: { x: false, y: false } },
        scales: { y: { range: (_plot, _low, high) => [0, high > 0 ? high * 1.1 : 4] } },
        axes: [
            { ...axis, size: 24, space: 70, incrs: intervals, values: (_plot, splits) => splits.map((at) => new Date(at * 1000).toTimeString().slice(0, 5)) },
            { ...axis, size: inBytes ? 74 : 56, space: 32, ...(inBytes ? { incrs: steps } : {}), values: (_plot, splits) => splits.map((value) => format(value)) },
        ],
        series: [
            {},
            ...names.map((name, index) => ({ label: name, stroke: colour(`--line-${index}`), width: 1.5, points: { show: false }, ...(index === 0 ? { fill: colour("--line-0-fill") } : {}) })),
        ],
        hooks: { setCursor: [(plot) => tell(plot, format)] },
    }, data, place);
}

/** The values under the pointer. */
function tell(plot: uPlot, format: (value: number | null) => string): void {
    const at = plot.cursor.idx;
    plot.over.title = at === null || at === undefined ? ""
        : [new Date((plot.data[0][at] ?? 0) * 1000).toTimeString().slice(0, 8), ...plot.series.slice(1).map((series, index) => `${String(series.label)}: ${format(plot.data[index + 1]?.[at] ?? null)}`)].join("\n");
}
