import { ApiError } from "../api/client";
import { asProblem } from "../api/hooks";
import { columnsOf, execute, type Progress, type SqlError, type SqlSession, streamQuery } from "../api/sql";
import { describeEntity } from "./entities";
import { cellText, type Grid, type Row } from "./results";
import { isQuery, paddingOf, splitScript, type Statement, unquote } from "./script";

/** What a statement has produced so far. */
export interface Outcome {
    id: number;
    statement: Statement;
    /** The properties and variables with which it ran. */
    settings: SqlSession;
    state: "Running" | "Done" | "Stopped" | "Failed";
    /** Whether the query continues until it is stopped. */
    live: boolean;
    received: number;
    elapsedMs: number;
    grid?: Grid | undefined;
    text?: string | undefined;
    progress?: Progress | undefined;
    error?: SqlError | undefined;
}

// At either limit, a live query drops its oldest rows and any other query stops.
const maxRows = 10_000;
const maxCharacters = 32_000_000;
const redrawMs = 200;
let lastId = 0;

/** Runs a script until a statement fails or is stopped. SET and DEFINE change `settings`. Never throws. */
export async function runScript(script: string, settings: SqlSession, abort: AbortSignal, show: (all: Outcome[]) => void): Promise<void> {
    const finished: Outcome[] = [];
    show([]);
    for (const statement of splitScript(script)) {
        const live = /^PRINT |^SELECT .* EMIT (CHANGES|FINAL)/.test(statement.code);
        const outcome: Outcome = {
            id: ++lastId, statement, settings: structuredClone(settings), state: "Running", live, received: 0, elapsedMs: 0,
        };
        const padding = paddingOf(script, statement.offset);
        const publish = () => show([...finished, { ...outcome, grid: outcome.grid && { ...outcome.grid, rows: [...outcome.grid.rows] } }]);
        const [started, timer] = [performance.now(), setInterval(publish, redrawMs)];
        publish();
        try {
            await runStatement(padding + statement.text, settings, abort, outcome);
        } catch (error) {
            outcome.error = abort.aborted ? undefined : errorOf(error);
        }

        clearInterval(timer);
        if (outcome.error?.position) {
            outcome.error.position.offset += statement.offset - padding.length;
        }

        outcome.state = outcome.error ? "Failed" : abort.aborted ? "Stopped" : "Done";
        outcome.elapsedMs = performance.now() - started;
        publish();
        finished.push(outcome);
        if (outcome.state !== "Done") {
            return;
        }
    }
}

function errorOf(error: unknown): SqlError {
    const { message, hint } = asProblem(error);
    const isFromService = error instanceof ApiError && /^\d+$/.test(error.problem.error);
    const position = isFromService ? (JSON.parse(error.body) as SqlError).position : undefined;
    return { message: hint ? `${message} ${hint}` : message, position };
}

async function runStatement(sql: string, settings: SqlSession, abort: AbortSignal, outcome: Outcome): Promise<void> {
    const { code } = outcome.statement;
    const isCopy = /^INSERT .* (SELECT|FROM|PIVOT|UNPIVOT|SUMMARIZE) /.test(code) && !code.includes(" EMIT CHANGES");
    if (isCopy || isQuery(outcome.statement)) {
        try {
            return await readRows(sql, settings, abort, outcome);
        } catch (error) {
            // Only the service knows whether an INSERT is persistent. /query rejects a persistent one without running it.
            if (!isCopy || !(error instanceof ApiError) || error.status !== 400) {
                throw error;
            }
        }
    }

    const [entity] = await execute(sql, settings, abort);
    Object.assign(outcome, entity && describeEntity(entity));
    changeSession(outcome.statement, settings);
}

async function readRows(sql: string, settings: SqlSession, abort: AbortSignal, outcome: Outcome): Promise<void> {
    const rows: Row[] = [];
    const sizeOf = ({ cells }: Row) => cells.reduce((sum, cell) => sum + (cell?.length ?? 0), 0);
    let characters = 0;
    for await (const { header, row, progress, errorMessage } of streamQuery(sql, settings, abort)) {
        outcome.progress = progress ?? outcome.progress;
        outcome.error ??= errorMessage;
        if (header) {
            outcome.grid = { columns: columnsOf(header), rows };
        } else if (row) {
            const next = { id: ++outcome.received, cells: row.columns.map(cellText), deleted: row.tombstone === true };
            while (rows.length >= maxRows || characters > maxCharacters) {
                if (!outcome.live) {
                    return;
                }

                characters -= sizeOf(rows.shift()!);
            }

            rows.push(next);
            characters += sizeOf(next);
        }
    }
}

/** The service validates these statements, but has no session to apply them to. */
function changeSession({ tokens }: Statement, { streamsProperties, sessionVariables }: SqlSession): void {
    const [verb = "", name = "", , value = ""] = tokens.map((token) =>
        unquote(token).replace(/\$\{(\w+)\}/g, (whole, variable: string) => sessionVariables[variable.toLowerCase()] ?? whole));
    const target = /SET$/i.test(verb) ? streamsProperties : sessionVariables;
    const key = name.toLowerCase().replace(/^(ksql\.streams\.)?(consumer\.)?/, "");
    if (/^(SET|DEFINE)$/i.test(verb)) {
        target[key] = value;
    } else if (/^UN(SET|DEFINE)$/i.test(verb)) {
        delete target[key];
    }
}
