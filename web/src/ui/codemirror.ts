import { defaultKeymap, history, historyKeymap } from "@codemirror/commands";
import { json } from "@codemirror/lang-json";
import { bracketMatching, foldGutter, foldKeymap, HighlightStyle, StreamLanguage, syntaxHighlighting } from "@codemirror/language";
import { EditorState, type Extension, StateEffect, StateField } from "@codemirror/state";
import { Decoration, type DecorationSet, EditorView, keymap, placeholder } from "@codemirror/view";
import { tags } from "@lezer/highlight";

interface Options {
    label: string; text: string; language: "json" | "filter" | "text"; writable: boolean; dark: boolean; placeholder: string;
    onChange: (text: string) => void; onEnter: () => void; extension: Extension;
}

/** An editor in the page. */
export interface Mount { show: (text: string) => void; mark: (at: number | null, to?: number) => void; destroy: () => void }

const words = new Set(["and", "or", "not", "contains", "startswith", "matches", "true", "false", "null"]);
const fields = new Set(["key", "value", "headers", "partition", "offset", "time", "size"]);

const filter = StreamLanguage.define({
    token(stream) {
        if (stream.eatSpace()) {
            return null;
        }

        if (stream.match(/^"(?:[^"\\]|\\.)*"?/)) {
            return "string";
        }

        if (stream.match(/^-?\d+(?:\.\d+)?/)) {
            return "number";
        }

        const word = stream.match(/^[A-Za-z_]\w*/) as RegExpMatchArray | null;
        if (word) {
            return words.has(word[0]) ? "keyword" : fields.has(word[0]) ? "propertyName" : null;
        }

        stream.next();
        return null;
    },
});

const colours = HighlightStyle.define([
    { tag: tags.propertyName, color: "var(--code-name)" },
    { tag: tags.string, color: "var(--code-text)" },
    { tag: [tags.number, tags.bool, tags.null], color: "var(--code-number)" },
    { tag: tags.comment, color: "var(--muted)" },
    { tag: tags.keyword, color: "var(--code-word)", fontWeight: "600" },
]);

const look = (line: boolean) => EditorView.theme({
    "&": { fontSize: "12.5px", color: "var(--text)", backgroundColor: "transparent", maxHeight: line ? "none" : "100%" },
    "&.cm-focused": { outline: "none" },
    ".cm-content": { fontFamily: "var(--mono)", caretColor: "var(--text)", padding: line ? "5px 0" : "8px 0" },
    ".cm-line": { padding: "0 9px" },
    ".cm-gutters": { backgroundColor: "transparent", color: "var(--muted)", border: "none" },
    ".cm-scroller": { lineHeight: "1.5", overflow: "auto" },
    ".cm-placeholder": { color: "var(--muted)" },
    ".cm-cursor": { borderLeftColor: "var(--text)" },
    ".cm-wrong": { textDecoration: "underline wavy var(--critical)", textUnderlineOffset: "3px" },
    "&.cm-focused .cm-selectionBackground, .cm-selectionBackground, ::selection": { backgroundColor: "var(--selection) !important" },
});

const setWrong = StateEffect.define<{ at: number | null; to: number }>();
const wrong = StateField.define<DecorationSet>({
    create: () => Decoration.none,
    update(marks, change) {
        for (const effect of change.effects) {
            if (effect.is(setWrong)) {
                const length = change.newDoc.length;
                const from = Math.min(effect.value.at ?? 0, Math.max(0, length - 1));
                const to = Math.min(length, Math.max(from + 1, effect.value.to));
                return effect.value.at === null || length === 0 ? Decoration.none
                    : Decoration.set([Decoration.mark({ class: "cm-wrong" }).range(from, to)]);
            }
        }

        return marks.map(change.changes);
    },
    provide: (field) => EditorView.decorations.from(field),
});

/** Puts an editor into an element's shadow root. */
export function mount(place: HTMLElement, options: Options): Mount {
    const root = place.shadowRoot ?? place.attachShadow({ mode: "open" });
    root.replaceChildren();
    const line = options.language === "filter";
    const extensions: Extension[] = [
        options.extension, look(line), EditorView.lineWrapping, wrong, syntaxHighlighting(colours), EditorView.darkTheme.of(options.dark),
        EditorView.contentAttributes.of({ "aria-label": options.label, "role": "textbox", ...(line ? {} : { "aria-multiline": "true" }) }),
        ...(options.language === "json" ? [json(), foldGutter(), bracketMatching()] : line ? [filter, bracketMatching()] : []),
        ...(options.writable
            ? [history(), placeholder(options.placeholder), EditorView.updateListener.of((change) => change.docChanged && options.onChange(change.state.doc.toString()))]
            : [EditorState.readOnly.of(true)]),
        ...(line ? [EditorState.transactionFilter.of((change) => (change.newDoc.lines > 1 ? [] : change)), keymap.of([{ key: "Enter", run: () => (options.onEnter(), true) }])] : []),
        keymap.of([...foldKeymap, ...historyKeymap, ...defaultKeymap]),
    ];
    const view = new EditorView({ state: EditorState.create({ doc: options.text, extensions }), parent: root, root });
    return {
        show: (text) => {
            if (text !== view.state.doc.toString()) {
                view.dispatch({ changes: { from: 0, to: view.state.doc.length, insert: text } });
            }
        },
        mark: (at, to = Infinity) => view.dispatch({ effects: setWrong.of({ at, to }) }),
        destroy: () => view.destroy(),
    };
}
