import { acceptCompletion, autocompletion, type Completion, type CompletionContext } from "@codemirror/autocomplete";
import { bracketMatching, StreamLanguage, syntaxTree } from "@codemirror/language";
import type { Extension } from "@codemirror/state";
import { EditorView, keymap, lineNumbers } from "@codemirror/view";
import { type Vocabulary, topicColumns } from "../api/sql";
import type { ResultColumn } from "./results";
import { quoteName, splitScript, unquote } from "./script";

const highlighted = new Set(`ALTER AND AS ASC BETWEEN BY CASE CAST CHANGES CREATE DEFINE DESC DESCRIBE DISTINCT DROP ELSE EMIT END EXPLAIN
    FALSE FINAL FROM FULL GROUP HAVING HOPPING IN INNER INSERT INTO IS JOIN KEY LEFT LIKE LIMIT NOT NULL ON OR ORDER OUTER PARTITION PAUSE
    PRIMARY PRINT RESUME RIGHT SELECT SESSION SET SHOW STREAM TABLE TERMINATE THEN TRUE TUMBLING VALUES WHEN WHERE WINDOW WITH WITHIN`
    .split(/\s+/));

const language = StreamLanguage.define<{ closer: string }>({
    startState: () => ({ closer: "" }),
    token(stream, state) {
        state.closer ||= stream.match("/*") ? "*/" : stream.eat(/['"`]/) || "";
        const { closer } = state;
        if (closer) {
            if (stream.skipTo(closer)) {
                stream.match(closer);
                state.closer = "";
            } else {
                stream.skipToEnd();
            }

            return closer === "*/" ? "comment" : closer === "'" ? "string" : "propertyName";
        }

        stream.match(/^(--.*|[\w.]+|[^])/);
        const text = stream.current().toUpperCase();
        return text.startsWith("--") ? "comment" : /^\d/.test(text) ? "number" : highlighted.has(text) ? "keyword" : null;
    },
    languageData: { commentTokens: { line: "--" } },
});

const appearance = EditorView.theme({
    ".cm-content, .cm-gutter": { minHeight: "130px" },
    ".cm-scroller": { fontFamily: "var(--mono)" },
    ".cm-tooltip": { backgroundColor: "var(--surface)", color: "var(--text)", border: "1px solid var(--line-strong)" },
    ".cm-tooltip-autocomplete ul li[aria-selected]": { backgroundColor: "var(--accent)", color: "var(--on-accent)" },
});

/** Returns SQL highlighting and completion for an editor. Ctrl+Enter calls `run` with the selected range, if any. */
export function sqlEditing(vocabulary: () => Vocabulary | null, run: (range?: { from: number; to: number }) => void): Extension {
    const sampled = new Map<string, Promise<ResultColumn[]>>();
    const sample = (topic: string) => {
        const columns = sampled.get(topic) ?? topicColumns(topic).catch(() => []);
        sampled.set(topic, columns);
        return columns;
    };

    async function complete(context: CompletionContext) {
        const known = vocabulary();
        if (!known || /comment|string|propertyName/.test(syntaxTree(context.state).resolveInner(context.pos, -1).name)) {
            return null;
        }

        const named = (label: string, detail: string, plain = /^[A-Z_][A-Z\d_]*$/): Completion =>
            ({ label, detail, boost: 2, apply: plain.test(label) && !highlighted.has(label.toUpperCase()) ? label : quoteName(label) });
        if (context.matchBefore(/\b(FROM|JOIN|INTO|PRINT|DESCRIBE)\s+[\w.-]*/i)) {
            const options = [
                ...known.sources.map(({ name, type }) => named(name, type.toLowerCase())),
                ...known.topics.map((name) => named(name, "topic", /^[a-z_]\w*$/i)),
            ];
            return { from: context.matchBefore(/[\w.-]*/)!.from, options, validFor: /^[\w.-]*$/ };
        }

        const word = context.matchBefore(/\w*/)!;
        if (!context.explicit && !/^\D/.test(word.text)) {
            return null;
        }

        const statement = splitScript(context.state.doc.toString()).filter(({ offset }) => offset <= context.pos).at(-1)?.text ?? "";
        const names = [...statement.matchAll(/\b(?:FROM|JOIN|INTO)\s+(`[^`]+`|"[^"]+"|[\w.-]+)/gi)].map((match) => unquote(match[1]!));
        const columns = await Promise.all(names.map(async (name) =>
            known.sources.find((source) => [name, name.toUpperCase()].includes(source.name))?.columns
                ?? (known.topics.includes(name) ? sample(name) : [])));
        const options = [
            ...columns.flat().map(({ name, type }) => named(name, type)),
            ...known.keywords.map((label) => ({ label, boost: 1 })),
            ...known.functions.map((label) => ({ label, detail: "function", apply: `${label}(` })),
        ];
        return { from: word.from, options, validFor: /^\w*$/ };
    }

    const runSelection = ({ state: { selection } }: EditorView) => {
        run(selection.main.empty ? undefined : selection.main);
        return true;
    };
    return [
        language, appearance, lineNumbers(), bracketMatching(), autocompletion({ override: [complete], icons: false }),
        keymap.of([{ key: "Mod-Enter", run: runSelection }, { key: "Tab", run: acceptCompletion }]),
    ];
}
