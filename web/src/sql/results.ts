export interface ResultColumn { name: string; type: string; isKey?: boolean; label?: string; isTime?: boolean }

/** A row. Cells are text, so that no BIGINT or DECIMAL loses digits. */
export interface Row { id: number; cells: (string | null)[]; deleted?: boolean }

export interface Grid { columns: ResultColumn[]; rows: Row[] }

export const isNumeric = (column: ResultColumn): boolean => /^(INT|BIGINT|DOUBLE|DECIMAL)/.test(column.type);

export const cellText = (value: unknown): string | null =>
    (value === null || value === undefined ? null : typeof value === "string" ? value : JSON.stringify(value));

const maxTimeMs = Date.parse("9999-12-31T23:59:59.999Z");

/** Returns a cell as people read it: milliseconds since 1970 like a TIMESTAMP, and numbers without exponents, also nested ones. */
export function readable(text: string, { type, isTime }: ResultColumn): string {
    if (isTime && /^\d+$/.test(text) && Number(text) <= maxTimeMs) {
        return new Date(Number(text)).toISOString().slice(0, -1);
    }

    // A column of numbers can also hold text, after a sampled type was widened. The first branch passes over nested strings.
    const isJson = /^(ARRAY|MAP|STRUCT)/.test(type) || (isNumeric({ name: "", type }) && /^-?\d\.\d+E-?\d+$/.test(text));
    return !isJson ? text : text.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|(\d)\.(\d+)E(-?\d{1,3})\b/g,
        (whole, first?: string, rest?: string, exponent?: string) => (first ? shiftPoint(first + rest!, Number(exponent) + 1) : whole));
}

function shiftPoint(digits: string, point: number): string {
    const fraction = ("0".repeat(Math.max(0, -point)) + digits.slice(Math.max(0, point))).replace(/0+$/, "");
    return `${point > 0 ? digits.slice(0, point).padEnd(point, "0") : "0"}.${fraction || "0"}`;
}

/** Returns CSV in which text that a spreadsheet would run as a formula starts with an apostrophe. */
export function toCsv({ columns, rows }: Grid): string {
    const quote = (text: string) => `"${/^[\t\r\n]|^\s*[=+\-@＝＋－＠]/.test(text) ? "'" : ""}${text.replaceAll('"', '""')}"`;
    const cell = (text: string | null, index: number) =>
        (text === null ? "" : isNumeric(columns[index]!) && Number.isFinite(Number(text)) ? text : quote(text));
    const lines = [columns.map(({ name }) => quote(name)), ...rows.map(({ cells }) => cells.map(cell))];
    return lines.map((line) => `${line.join(",")}\r\n`).join("");
}

/** The columns of a chart, by index. */
export interface Axes { time: number; labels: number[]; values: number[] }

const toMillis = (text: string | null | undefined): number =>
    (!text ? NaN : /^-?\d+$/.test(text) ? Number(text) : Date.parse(/T[\d:.]+$/.test(text) ? `${text}Z` : text));

/** Finds the axes of a windowed result, or of one that is grouped by time. Returns null for any other result. */
export function findAxes(columns: ResultColumn[], code: string): Axes | null {
    const grouped = / GROUP BY (.*?)(?: HAVING | ORDER BY | EMIT | LIMIT |$)/.exec(code)?.[1]?.split(" ");
    const aliases = [...code.matchAll(/WINDOW(?:START|END) (?:AS )?(\w+)/g)].map((match) => match[1]);
    const indexes = (test: (column: ResultColumn, index: number) => boolean) => [...columns.keys()].filter((i) => test(columns[i]!, i));
    const times = [
        ...indexes(({ name, type }) => type === "BIGINT" && (/WINDOW_?(START|END)$/i.test(name) || aliases.includes(name))),
        ...indexes(({ type }) => (grouped !== undefined || code.includes("WINDOWSTART")) && /^(TIMESTAMP|DATE)$/.test(type)),
    ];
    const keys = indexes(({ name, isKey }, index) => !times.includes(index) && (isKey === true || grouped?.includes(name) === true));
    const labels = keys.length > 0 ? keys : indexes(({ type }) => type === "STRING").slice(0, 1);
    const values = indexes((column, index) => isNumeric(column) && !times.includes(index) && !labels.includes(index));
    return times[0] !== undefined && values.length > 0 ? { time: times[0], labels, values } : null;
}

/** The theme has this many line colours. */
const maxSeries = 4;

/** Returns the latest value of each window for the series with the largest totals. `data` starts with the times, in seconds. */
export function toSeries(rows: Row[], axes: Axes, value: number): { names: string[]; data: (number | null)[][]; total: number } {
    const series = new Map<string, Map<number, number>>();
    for (const { cells, deleted } of rows) {
        const name = axes.labels.map((index) => cells[index] ?? "NULL").join(", ");
        const [time, amount] = [toMillis(cells[axes.time]), Number(cells[value] ?? NaN)];
        const points = series.get(name) ?? new Map<number, number>();
        if (deleted || !Number.isFinite(time + amount)) {
            points.delete(time);
        } else {
            series.set(name, points.set(time, amount));
        }
    }

    const largest = [...series]
        .map(([name, points]) => ({ name, points, size: [...points.values()].reduce((sum, one) => sum + Math.abs(one), 0) }))
        .sort((a, b) => b.size - a.size).slice(0, maxSeries).sort((a, b) => a.name.localeCompare(b.name));
    const times = [...new Set(largest.flatMap(({ points }) => [...points.keys()]))].sort((a, b) => a - b);
    const lines = largest.map(({ points }) => times.map((time) => points.get(time) ?? null));
    return { names: largest.map(({ name }) => name), data: [times.map((time) => time / 1000), ...lines], total: series.size };
}
