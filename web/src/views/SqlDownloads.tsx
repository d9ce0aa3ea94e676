import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { asProblem } from "../api/hooks";
import { exportParquet } from "../api/sql";
import { type Grid, toCsv } from "../sql/results";
import type { Outcome } from "../sql/run";
import { isQuery } from "../sql/script";
import { plural, visible } from "../ui/format";
import { say } from "../ui/parts";

/** The buttons that save a result: the rows on the page as CSV, or all rows of another run as Parquet. */
export function SqlDownloads({ outcome, grid }: { outcome: Outcome; grid: Grid }): JSX.Element {
    const [running, setRunning] = useState<string | null>(null);
    const [failure, setFailure] = useState<string | null>(null);
    const active = useRef<AbortController | null>(null);
    useEffect(() => () => active.current?.abort(), []);

    const saveCsv = () =>
        save(new Blob(["\ufeff", toCsv(grid)], { type: "text/csv" }), "csv", grid.rows.length, outcome.progress?.skipped ?? 0);
    const saveParquet = async () => {
        const abort = active.current = new AbortController();
        setFailure(null);
        setRunning("Cancel export");
        try {
            const { file, rows, skipped } = await exportParquet(outcome.statement.text, outcome.settings, abort.signal,
                ({ records }) => setRunning(`Cancel export (${plural(records, "record")} read)`));
            save(file, "parquet", rows, skipped);
        } catch (error) {
            setFailure(abort.signal.aborted ? null : asProblem(error).message);
        }

        setRunning(null);
    };
    return (
        <>
            <button type="button" class="small" onClick={saveCsv}>Download CSV</button>
            {isQuery(outcome.statement) && (!outcome.live || / LIMIT \d+\b/.test(outcome.statement.code)) && (
                <button type="button" class="small figures" title="Runs the query again, and saves all of its rows"
                    onClick={() => (running ? active.current?.abort() : void saveParquet())}>{running ?? "Download Parquet"}</button>
            )}
            {failure && <p class="failure text" role="alert">{visible(failure)}</p>}
        </>
    );
}

/** The name counts the skipped records, because it stays with the file. */
function save(file: Blob, extension: string, rows: number, skipped: number): void {
    const link = document.createElement("a");
    link.href = URL.createObjectURL(file);
    link.download = `result${skipped > 0 ? `-${skipped}-skipped` : ""}.${extension}`;
    link.click();
    URL.revokeObjectURL(link.href);
    say(`Saved ${plural(rows, "row")}.${skipped > 0 ? ` The query skipped ${plural(skipped, "undecodable record")}.` : ""}`);
}
