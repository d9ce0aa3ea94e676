import { bytes, duration } from "./format";

const durationsMs: Record<string, number> = { ms: 1, seconds: 1000, minutes: 60_000, hours: 3_600_000 };
const size = /[._]bytes$|\.(buffer|receive)\.size$/;
const sizePerSecond = /_byte_rate$|\.throttled\.rate$|\.bytes\.per\.second$/;

const msOf = (name: string): number | undefined => durationsMs[/\.(ms|seconds|minutes|hours)$/.exec(name)?.[1] ?? ""];

/** Returns the hint for a setting that accepts units, which the node converts; undefined for any other setting. */
export const unitHint = (name: string): string | undefined =>
    msOf(name) ? `A duration such as 30s, 12h or 7d. A plain number is in ${name.split(".").at(-1)}.`
        : size.test(name) ? "A size such as 512KiB, 100MB or 10GiB. A plain number is in bytes."
        : sizePerSecond.test(name) ? "A rate such as 512KiB/s or 10MB/s. A plain number is in bytes per second."
        : undefined;

/** Returns a setting's plain number with a unit, such as `7 d`; null if that would not help. */
export function withUnit(name: string, value: string | null): string | null {
    const number = /^\d+$/.test(value ?? "") ? Number(value) : NaN;
    const ms = msOf(name);
    return !Number.isSafeInteger(number) || number === 0 ? null
        : ms ? duration(number * ms)
        : size.test(name) ? bytes(number)
        : sizePerSecond.test(name) ? `${bytes(number)}/s`
        : null;
}
