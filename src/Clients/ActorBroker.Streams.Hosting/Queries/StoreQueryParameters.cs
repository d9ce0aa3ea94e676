using System.Buffers.Text;
using System.Globalization;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Streams;

/// <summary>Parses a query string. Unlike parameter binding, it explains errors and rejects misspelled conditions.</summary>
internal sealed class StoreQueryParameters(IQueryCollection query)
{
    private static readonly string[] TimeFormats = ["yyyy-MM-dd", "yyyy-MM-dd'T'HH:mmK", "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK"];

    private readonly SortedSet<string> known = new(StringComparer.OrdinalIgnoreCase);

    public static string Format(StoreCursor cursor) => $"{cursor.Partition}.{Base64Url.EncodeToString(cursor.Position)}";

    public StoreCursor? Cursor(string name) => Text(name)?.Split('.') switch
    {
        null => null,
        [var number, var position] when int.TryParse(number, CultureInfo.InvariantCulture, out var partition)
            && Base64Url.IsValid(position) => new(Base64Url.DecodeFromChars(position), partition),
        _ => throw Invalid(name, "the 'next' field of a previous response"),
    };

    public Maybe<T> Key<T>(string name, Serde<T> serde) =>
        Text(name) is not { } text ? default
        : StoreQueryJson.Parse(text, serde) is { HasValue: true } key ? key
        : throw Invalid(name, $"a key of type {typeof(T).Name} in JSON");

    public bool Flag(string name) =>
        Text(name) is { } text && (bool.TryParse(text, out var flag) ? flag : throw Invalid(name, "true or false"));

    public int Limit(string name) =>
        Text(name) is not { } text ? RowQuery.DefaultLimit
        : int.TryParse(text, CultureInfo.InvariantCulture, out var limit) && limit is > 0 and <= RowQuery.MaxLimit ? limit
        : throw Invalid(name, $"from 1 to {RowQuery.MaxLimit}");

    public DateTimeOffset? Time(string name)
    {
        if (Text(name) is not { } text)
        {
            return null;
        }

        if (long.TryParse(text, CultureInfo.InvariantCulture, out var timeMs))
        {
            return DateTimeOffset.FromUnixTimeMilliseconds(
                Math.Clamp(timeMs, DateTimeOffset.MinValue.ToUnixTimeMilliseconds(), DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()));
        }

        // The plus sign of an offset arrives as a space unless it was escaped.
        return DateTimeOffset.TryParseExact(
            text.Replace(' ', '+'), TimeFormats, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? time
            : throw Invalid(name, "Unix milliseconds or an ISO 8601 time such as 2026-01-31T12:00:00Z");
    }

    public void RejectOthers()
    {
        if (query.Keys.FirstOrDefault(name => !known.Contains(name)) is { } unknown)
        {
            throw new BadHttpRequestException($"There is no parameter '{unknown}'. The parameters: {string.Join(", ", known)}.");
        }
    }

    private string? Text(string name)
    {
        known.Add(name);
        return query[name].Count <= 1 ? (string?)query[name] : throw Invalid(name, "given only once");
    }

    private BadHttpRequestException Invalid(string name, string expected) =>
        new($"The parameter {name} is '{query[name]}', but must be {expected}.");
}
