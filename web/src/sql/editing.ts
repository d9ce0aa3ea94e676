import { acceptCompletion, autocompletion, type Completion, type CompletionContext } from "@codemirror/autocomplete";
import { bracketMatching, StreamLanguage, syntaxTree } from "@codemirror/language";
import type { Extension } from "@codemirror/state";
import { EditorView, keymap, lineNumbers, ViewPlugin } from "@codemirror/view";
import { type Vocabulary, topicColumns } from "../api/sql";
import { highlighted, identifier, standardKeywords, topicIdentifier } from "./keywords";
import type { ResultColumn } from "./results";
import { splitScript, unquote } from "./script";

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
    ".cm-content, .cm-gutter": { minHeight: "190px" },
    ".cm-scroller": { fontFamily: "var(--mono)" },
    ".cm-tooltip": { backgroundColor: "var(--surface)", color: "var(--text)", border: "1px solid var(--line-strong)" },
    ".cm-tooltip-autocomplete ul li[aria-selected]": { backgroundColor: "var(--accent)", color: "var(--on-accent)" },
});

/** Replaces the selection with a name, which spaces separate from the adjacent words. */
function insertName(view: EditorView, name: string): void {
    const { from, to } = view.state.selection.main;
    const gap = (neighbor: string) => (/[\p{L}\p{N}_"'`*]/u.test(neighbor) ? " " : "");
    const text = gap(view.state.sliceDoc(Math.max(0, from - 1), from)) + name + gap(view.state.sliceDoc(to, to + 1));
    view.dispatch(view.state.replaceSelection(text), { scrollIntoView: true });
    view.focus();
}

/**
 * Returns SQL highlighting and completion for an editor, and a function that inserts a name into it.
 * Ctrl+Enter calls `run` with the selected range, if any.
 */
export function sqlEditing(vocabulary: () => Vocabulary | null, run: (range?: { from: number; to: number }) => void):
    { extension: Extension; insert: (name: string) => void } {
    let editor: EditorView | undefined;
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

        const named = (label: string, detail: string, apply = identifier(label)): Completion => ({ label, detail, boost: 2, apply });
        if (context.matchBefore(/\b(FROM|JOIN|INTO|PRINT|DESCRIBE)\s+[\w.-]*/i)) {
            const declared = new Set(known.sources.map(({ name }) => name));
            const options = [
                ...known.sources.map(({ name, type }) => named(name, type.toLowerCase())),
                ...known.topics.map((name) => named(name, "topic", topicIdentifier(name, declared))),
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
            ...[...new Set([...known.keywords, ...standardKeywords])].map((label) => ({ label, boost: 1 })),
            ...known.functions.map((label) => ({ label, detail: "function", apply: `${label}(` })),
        ];
        return { from: word.from, options, validFor: /^\w*$/ };
    }

    const runSelection = ({ state: { selection } }: EditorView) => {
        run(selection.main.empty ? undefined : selection.main);
        return true;
    };
    const extension = [
        language, appearance, lineNumbers(), bracketMatching(), autocompletion({ override: [complete], icons: false }),
        keymap.of([{ key: "Mod-Enter", run: runSelection }, { key: "Tab", run: acceptCompletion }]),
        ViewPlugin.define((view) => {
            editor = view;
            return {};
        }),
    ];
    return { extension, insert: (name) => editor && insertName(editor, name) };
}
