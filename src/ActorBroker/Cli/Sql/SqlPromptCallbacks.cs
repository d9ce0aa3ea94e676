using System.Text.RegularExpressions;
using ActorBroker.Sql.Language.Syntax;
using PrettyPrompt;
using PrettyPrompt.Completion;
using PrettyPrompt.Consoles;
using PrettyPrompt.Documents;

namespace ActorBroker.Cli.Sql;

/// <summary>Multi-line input and completion for the line editor.</summary>
internal sealed partial class SqlPromptCallbacks(SqlShellSession session) : PromptCallbacks
{
    private static readonly TimeSpan MaxTypingDelay = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, Task<IReadOnlyList<SqlKnownColumn>>> sampled = [];
    private Task<SqlVocabulary> vocabulary = session.GetVocabularyAsync(CancellationToken.None);
    private bool isEmpty;

    [GeneratedRegex(@"\b(?:FROM|JOIN|INTO|PRINT|DESCRIBE)\s+[`""]?([\w.-]*)", RegexOptions.IgnoreCase)]
    private static partial Regex SourceName { get; }

    /// <summary>Reloads the names in the background, because a statement may have changed them.</summary>
    public void Refresh()
    {
        vocabulary = session.GetVocabularyAsync(CancellationToken.None);
        sampled.Clear();
    }

    protected override IEnumerable<(KeyPressPattern Pattern, KeyPressCallbackAsync Callback)> GetKeyPressCallbacks() =>
    [
        (new(ConsoleModifiers.Control, ConsoleKey.D),
            (_, _, _) => Task.FromResult(isEmpty ? new KeyPressCallbackResult("exit", null) : null)),
    ];

    protected override Task<KeyPress> TransformKeyPressAsync(string text, int caret, KeyPress keyPress, CancellationToken cancellationToken)
    {
        isEmpty = text is "";
        var continues = keyPress.ConsoleKeyInfo is { Key: ConsoleKey.Enter, Modifiers: ConsoleModifiers.None } && !SqlShell.IsReady(text);
        return Task.FromResult(continues ? new KeyPress(new('\n', ConsoleKey.Enter, shift: true, alt: false, control: false)) : keyPress);
    }

    protected override Task<TextSpan> GetSpanToReplaceByCompletionAsync(string text, int caret, CancellationToken cancellationToken) =>
        SourceAt(text, caret) is { } name
            ? Task.FromResult(new TextSpan(name.Index, name.Length))
            : base.GetSpanToReplaceByCompletionAsync(text, caret, cancellationToken);

    protected override Task<bool> ShouldOpenCompletionWindowAsync(
        string text, int caret, KeyPress keyPress, CancellationToken cancellationToken) =>
        Task.FromResult(char.IsLetter(keyPress.ConsoleKeyInfo.KeyChar) && text.AsSpan(0, caret).Count('\'') % 2 == 0);

    protected override async Task<IReadOnlyList<CompletionItem>> GetCompletionItemsAsync(
        string text, int caret, TextSpan spanToBeReplaced, CancellationToken cancellationToken)
    {
        var known = vocabulary.IsCompletedSuccessfully ? await vocabulary : new([], []);
        var names = SourceAt(text, caret) is not null
            ? known.Sources.Select(static source => SqlFormatter.Name(source.Name)).Concat(known.Topics)
            : (await ColumnsAsync(text, known)).Select(static column => SqlFormatter.Name(column.Name))
                .Concat(SqlKeywords.All.Concat(SqlLocalEngine.FunctionNames).OrderBy(static word => word.Length));
        var typed = text[spanToBeReplaced.Start..caret];
        return [.. names.Distinct().Where(name => name.TrimStart('`').StartsWith(typed, StringComparison.OrdinalIgnoreCase))
            .Select(static name => new CompletionItem(SqlCell.Printable(name)))];
    }

    private static Group? SourceAt(string text, int caret) => SourceName.Matches(text).Select(static match => match.Groups[1])
        .FirstOrDefault(name => name.Index <= caret && caret <= name.Index + name.Length);

    /// <summary>A slow or failed lookup must not interrupt typing.</summary>
    private static async Task WaitBrieflyAsync(Task lookup) =>
        await lookup.WaitAsync(MaxTypingDelay).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task<List<SqlKnownColumn>> ColumnsAsync(string text, SqlVocabulary known)
    {
        List<SqlKnownColumn> columns = [];
        foreach (var name in SourceName.Matches(text).Select(static match => match.Groups[1].Value))
        {
            if (known.Sources.FirstOrDefault(source => source.Name.Equals(name, StringComparison.OrdinalIgnoreCase)) is { } declared)
            {
                columns.AddRange(declared.Columns);
            }
            else if (known.Topics.Contains(name))
            {
                if (!sampled.TryGetValue(name, out var sample))
                {
                    sampled[name] = sample = session.Local.ColumnsAsync(new(name) { IsQuoted = true }, CancellationToken.None);
                    await WaitBrieflyAsync(sample);
                }

                columns.AddRange(sample.IsCompletedSuccessfully ? await sample : []);
            }
        }

        return columns;
    }
}
