import type { JSX } from "preact";

export interface Keep { keepPartitions: boolean; keepTimestamps: boolean }

/** The choice of what imported or copied records retain. */
export function KeepOptions({ keep, onChange }: { keep: Keep; onChange: (keep: Keep) => void }): JSX.Element {
    const option = (name: keyof Keep, label: string) => (
        <label class="check">
            <input type="checkbox" checked={keep[name]} onChange={(event) => onChange({ ...keep, [name]: event.currentTarget.checked })} />
            {label}
        </label>
    );
    return (
        <>
            {option("keepPartitions", "Keep the original partitions")}
            {option("keepTimestamps", "Keep the original timestamps")}
            {keep.keepTimestamps && <p class="muted">Records older than the topic's retention time may be deleted soon.</p>}
        </>
    );
}
