using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Connect.Security;

/// <summary>Replaces secrets with a mask, and resolved values with their placeholders. This class is thread-safe.</summary>
internal sealed class SecretRedactor
{
    /// <summary>A shorter value is replaced only as a whole word. Masking the letters of known words would reveal it.</summary>
    private const int MinSubstringLength = 6;

    private readonly Dictionary<string, string> replacements = [];
    private readonly Lazy<Regex> pattern;

    public SecretRedactor(IEnumerable<string> secrets, IReadOnlyDictionary<string, string> placeholders)
    {
        foreach (var (placeholder, value) in placeholders)
        {
            replacements[placeholder] = replacements[value.Trim()] = placeholder;
        }

        foreach (var secret in secrets)
        {
            replacements.TryAdd(secret, SecretSettings.Mask);
            replacements.TryAdd(Uri.EscapeDataString(secret), SecretSettings.Mask);
            replacements.TryAdd(Uri.UnescapeDataString(secret), SecretSettings.Mask);
        }

        replacements.Remove("");
        pattern = new(() => new Regex(string.Join('|', replacements.Keys.OrderByDescending(static text => text.Length).Select(
            static text => text.Length < MinSubstringLength ? $@"(?<!\w){Regex.Escape(text)}(?!\w)" : Regex.Escape(text)))));
    }

    public string Redact(string text) => replacements.Count == 0 ? text : pattern.Value.Replace(text, match => replacements[match.Value]);

    public ILogger Wrap(ILogger logger) => new RedactingLogger(logger, this);

    private sealed class RedactingLogger(ILogger inner, SecretRedactor redactor) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel))
            {
                var message = redactor.Redact(formatter(state, exception) + (exception is null ? "" : $": {exception}"));
                var values = (state as IEnumerable<KeyValuePair<string, object?>> ?? []).Select(value => value.Value is null or int or long
                    ? value
                    : KeyValuePair.Create(value.Key, (object?)redactor.Redact($"{value.Value}")));
                inner.Log(logLevel, eventId, values.ToList(), null, (_, _) => message);
            }
        }
    }
}
