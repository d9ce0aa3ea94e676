import type { Extension } from "@codemirror/state";
import type { JSX } from "preact";
import { useEffect, useLayoutEffect, useRef } from "preact/hooks";
import type { Mount } from "./codemirror";
import { theme } from "./theme";

interface Props {
    label: string;
    text: string;
    language: "json" | "filter" | "text";
    /** Null: only to read. */
    onChange?: (text: string) => void;
    onEnter?: () => void;
    placeholder?: string;
    /** The character that a filter is wrong at. */
    wrongAt?: number | null;
    /** The end of the marked text. Default: the end of the text. */
    wrongTo?: number | undefined;
    /** A custom language or key bindings. Read when the editor is created. */
    extension?: Extension;
}

/**
 * CodeMirror, loaded with the first of these. It stands in a shadow root, where its styles are an adopted sheet: the page's Content-Security-Policy allows no others.
 * Until it is there, the text stands in a plain element.
 */
export function Editor(props: Props): JSX.Element {
    const place = useRef<HTMLDivElement>(null);
    const mounted = useRef<Mount | null>(null);
    const latest = useRef(props);
    latest.current = props;
    const { label, language, text, wrongAt, onChange } = props;
    const writable = onChange !== undefined;

    useEffect(() => {
        let gone = false;
        void import("./codemirror").then(({ mount }) => {
            if (!gone && place.current) {
                mounted.current = mount(place.current, {
                    label, language, writable, dark: theme.value === "dark", text: latest.current.text, placeholder: latest.current.placeholder ?? "",
                    onChange: (next) => latest.current.onChange?.(next), onEnter: () => latest.current.onEnter?.(),
                    extension: latest.current.extension ?? [],
                });
                mounted.current.mark(latest.current.wrongAt ?? null, latest.current.wrongTo);
            }
        });
        return () => {
            gone = true;
            mounted.current?.destroy();
            mounted.current = null;
        };
    }, [language, writable, theme.value]);

    // A deferred effect could run after the next keystroke, and undo it.
    useLayoutEffect(() => mounted.current?.show(text), [text]);
    useEffect(() => mounted.current?.mark(wrongAt ?? null, props.wrongTo), [wrongAt, props.wrongTo]);
    return <div ref={place} class={`editor ${language === "filter" ? "" : "tall"} ${writable ? "writable" : ""}`} />;
}
