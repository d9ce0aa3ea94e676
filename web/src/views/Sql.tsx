import type { JSX } from "preact";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { session, sqlRoot } from "../api/client";
import { useApi } from "../api/hooks";
import type { SqlSession, Vocabulary } from "../api/sql";
import { parts, useParam } from "../router";
import { sqlEditing } from "../sql/editing";
import { topicIdentifier } from "../sql/keywords";
import { isInternal, relationsOf } from "../sql/relations";
import { type Outcome, runScript } from "../sql/run";
import { isQuery } from "../sql/script";
import { Editor } from "../ui/Editor";
import { Page, Tabs } from "../ui/parts";
import { SqlBrowser } from "./SqlBrowser";
import { SqlQueries } from "./SqlQueries";
import { SqlResult } from "./SqlResult";

const tabs = [{ id: "", name: "Editor", link: "/queries" }, { id: "running", name: "Running queries", link: "/queries/running" }];

/** Each user's text, retained while other views are shown. It can contain passwords, so it is never stored. */
const drafts = new Map<string | null | undefined, string>();

/** The SQL editor with its results, and the running queries. */
export function Sql(): JSX.Element {
    const tab = parts.value[1] === "running" ? "running" : "";
    return (
        <Page title="SQL" under={<code>{location.origin + sqlRoot}</code>}>
            <Tabs label="SQL sections" tabs={tabs} now={tab} />
            <Workbench hidden={tab !== ""} />
            {tab === "running" && <SqlQueries />}
        </Page>
    );
}

function Workbench({ hidden }: { hidden: boolean }): JSX.Element | null {
    const vocabulary = useApi<Vocabulary>(`${sqlRoot}/completions`);
    const user = session.value?.principal;
    const [text, setText] = useState(drafts.get(user) ?? "");
    const [start, setStart] = useState("earliest");
    const [outcomes, setOutcomes] = useState<Outcome[]>([]);
    const [edited, setEdited] = useState(false);
    const settings = useRef<SqlSession>({ streamsProperties: {}, sessionVariables: {} });
    const active = useRef<AbortController | null>(null);
    useEffect(() => () => active.current?.abort(), []);

    const edit = (next: string) => {
        drafts.set(user, next);
        setText(next);
        setEdited(true);
    };
    const run = async (range = { from: 0, to: text.length }, source = text) => {
        // A second Ctrl+Enter may replace a query, but would repeat part of an INSERT.
        if (outcomes.some(({ state, statement }) => state === "Running" && !isQuery(statement))) {
            return;
        }

        const abort = new AbortController();
        active.current?.abort();
        active.current = abort;
        setEdited(false);
        const script = source.slice(0, range.from).replace(/./g, " ") + source.slice(range.from, range.to);
        const properties = settings.current.streamsProperties;
        properties["auto.offset.reset"] = start;
        await runScript(script, settings.current, abort.signal, (next) => {
            if (active.current === abort) {
                setOutcomes(next);
                setStart(properties["auto.offset.reset"]?.toLowerCase() ?? "latest");
            }
        });
        vocabulary.reload();
    };

    // A topic's page links here. Its query is added to the draft, and only that query runs.
    const [linked, setLinked] = useParam("topic");
    useEffect(() => {
        if (linked !== "" && (vocabulary.data || vocabulary.problem)) {
            const sources = new Set(vocabulary.data?.sources.map(({ name }) => name));
            const before = text.trim() === "" ? "" : `${text.trimEnd()}\n\n`;
            const next = `${before}SELECT * FROM ${topicIdentifier(linked, sources)} LIMIT 20;`;
            setLinked("");
            if (/^[\w.-]+$/.test(linked)) {
                edit(next);
                void run({ from: before.length, to: next.length }, next);
            }
        }
    }, [linked, vocabulary.data, vocabulary.problem]);

    const latest = useRef({ vocabulary, run });
    latest.current = { vocabulary, run };
    const editing = useMemo(() => sqlEditing(() => latest.current.vocabulary.data, (range) => void latest.current.run(range)), []);

    const running = outcomes.at(-1)?.state === "Running";
    const position = edited ? undefined : outcomes.at(-1)?.error?.position;
    const topic = useMemo(() => vocabulary.data && relationsOf(vocabulary.data)
        .find(({ kind, name }) => kind === "topic" && !isInternal(name)), [vocabulary.data]);
    const examples = [...topic ? [`SELECT * FROM ${topic.sql} LIMIT 20;`] : [], "SHOW TOPICS;", "SHOW FUNCTIONS;"];
    return hidden ? null : (
        <>
            <div class="sql-workbench">
                <Editor label="SQL statements" language="text" text={text} onChange={edit} extension={editing.extension}
                    placeholder="SELECT country, COUNT(*) FROM orders GROUP BY country;"
                    wrongAt={position?.offset ?? null} wrongTo={position && position.offset + position.length} />
                <div class="sql-bar">
                    <button type="button" class="primary" disabled={running || text.trim() === ""} onClick={() => void run()}>Run</button>
                    <button type="button" disabled={!running} onClick={() => active.current?.abort()}>Stop</button>
                    <label class="check">
                        Continuous queries start at
                        <select value={start} disabled={running} onChange={(event) => setStart(event.currentTarget.value)}>
                            <option value="earliest">the beginning</option>
                            <option value="latest">the end</option>
                        </select>
                    </label>
                    <span class="muted"><kbd>Ctrl+Enter</kbd> runs the selection, or everything. <kbd>Ctrl+Space</kbd> completes.</span>
                </div>
                <SqlBrowser vocabulary={vocabulary} insert={editing.insert} />
            </div>
            {outcomes.map((outcome) => <SqlResult key={outcome.id} outcome={outcome} />)}
            {outcomes.length === 0 && text === "" && (
                <div class="empty">
                    <p><strong>Query any topic directly.</strong> Columns come from its schema, or from its JSON records.</p>
                    {examples.map((one) => <button key={one} type="button" class="link text" onClick={() => edit(one)}>{one}</button>)}
                </div>
            )}
        </>
    );
}
