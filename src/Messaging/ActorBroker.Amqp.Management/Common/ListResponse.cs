using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ActorBroker.Model;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Amqp.Management.Common;

/// <summary>Filters, sorts and pages a list by RabbitMQ's query parameters, and streams it.</summary>
internal static class ListResponse
{
    private const int DefaultPageSize = 100;
    private const int MaxPageSize = 500;
    private const int MaxFilterMs = 2000;
    private const int FlushBytes = 64 * 1024;

    public static IReadOnlyList<string> Parameters { get; } = ["page", "page_size", "name", "use_regex", "sort", "sort_reverse", "columns"];

    /// <param name="all">The items that the caller may see, in their default order.</param>
    public static async Task WriteListAsync<T>(
        this ManagementCall call, IEnumerable<T> all, Func<T, string> nameOf, Func<T, JsonObject> view)
    {
        var (items, matches) = (all.ToList(), CreateFilter(call));
        var found = items.FindAll(item => matches(nameOf(item)));
        if (call.Query("sort")?.Split('.') is { } path)
        {
            found = [.. found.OrderBy(item => KeyOf(view(item), path), Comparer<(double, string)>.Create(Compare))];
        }

        if (call.QueryFlag("sort_reverse"))
        {
            found.Reverse();
        }

        var (page, size) = (call.QueryNumber("page", 1, int.MaxValue), call.QueryNumber("page_size", 1, MaxPageSize) ?? DefaultPageSize);
        var pageCount = (found.Count + size - 1) / size;
        if ((page - 1L) * size > found.Count)
        {
            throw new ServiceException(
                400, ManagementErrors.PageOutOfRange, $"Page out of range, page: {page} page size: {size}, len: {found.Count}");
        }

        var shown = page is { } number ? found.GetRange((number - 1) * size, Math.Min(size, found.Count - ((number - 1) * size))) : found;
        call.Response.ContentType = "application/json";
        await using var json = new Utf8JsonWriter(call.Response.Body, ManagementCall.WriterOptions);
        if (page is not null)
        {
            json.WriteStartObject();
            json.WriteNumber("filtered_count", found.Count);
            json.WriteNumber("item_count", shown.Count);
            json.WriteNumber("page", page.Value);
            json.WriteNumber("page_count", pageCount);
            json.WriteNumber("page_size", size);
            json.WriteNumber("total_count", items.Count);
            json.WritePropertyName("items");
        }

        json.WriteStartArray();
        foreach (var item in shown)
        {
            call.SelectColumns(view(item)).WriteTo(json);
            await (json.BytesPending > FlushBytes ? json.FlushAsync(call.Request.Cancellation) : Task.CompletedTask);
        }

        json.WriteEndArray();
        if (page is not null)
        {
            json.WriteEndObject();
        }
    }

    /// <summary>Removes the fields that the <c>columns</c> parameter does not name. A period selects a nested field.</summary>
    public static JsonObject SelectColumns(this ManagementCall call, JsonObject item) =>
        call.Query("columns") is { } columns ? Keep(item, [.. columns.Split(',').Select(static column => column.Split('.'))]) : item;

    private static JsonObject Keep(JsonObject item, List<string[]> columns)
    {
        foreach (var (name, value) in item.ToList())
        {
            var inner = columns.FindAll(column => column[0] == name).ConvertAll(static column => column[1..]);
            if (inner is [])
            {
                item.Remove(name);
            }
            else if (value is JsonObject nested && !inner.Exists(static column => column is []))
            {
                Keep(nested, inner);
            }
        }

        return item;
    }

    /// <exception cref="QueueException">The parameter is not a regular expression.</exception>
    public static Func<string, bool> CreateRegexFilter(string parameter, string pattern, TimeProvider time)
    {
        try
        {
            return CreateMatcher(PcrePattern.Translate(pattern), time);
        }
        catch (Exception error) when (error is ArgumentException or NotSupportedException)
        {
            throw QueueException.Invalid($"the parameter {parameter} is not a supported regular expression: {error.Message}");
        }
    }

    private static Func<string, bool> CreateFilter(ManagementCall call)
    {
        var wanted = call.Query("name") ?? "";
        return call.QueryFlag("use_regex")
            ? CreateRegexFilter("name", wanted, call.Service.Context.Time)
            : name => name.Contains(wanted, StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Lookarounds and backreferences need backtracking, whose time is limited for the whole list.</summary>
    private static Func<string, bool> CreateMatcher(string pattern, TimeProvider time)
    {
        const RegexOptions Options = RegexOptions.IgnoreCase | RegexOptions.CultureInvariant;
        try
        {
            return new Regex(pattern, Options | RegexOptions.NonBacktracking).IsMatch;
        }
        catch (NotSupportedException)
        {
            var regex = new Regex(pattern, Options, TimeSpan.FromMilliseconds(MaxFilterMs));
            var endMs = time.NowMs() + MaxFilterMs;
            return name =>
            {
                try
                {
                    return time.NowMs() < endMs ? regex.IsMatch(name) : throw new RegexMatchTimeoutException();
                }
                catch (RegexMatchTimeoutException)
                {
                    throw QueueException.Invalid($"the parameter name took more than {MaxFilterMs} ms to match; simplify the expression");
                }
            };
        }
    }

    private static (double Number, string Text) KeyOf(JsonObject item, string[] path) =>
        path.Aggregate((JsonNode?)item, static (node, name) => (node as JsonObject)?[name]) is var value
        && value?.GetValueKind() == JsonValueKind.Number
            ? (double.Parse(value.ToJsonString(), System.Globalization.CultureInfo.InvariantCulture), "")
            : (double.MinValue, $"{value}");

    private static int Compare((double Number, string Text) one, (double Number, string Text) other) =>
        one.Number.CompareTo(other.Number) is not 0 and var order ? order : string.CompareOrdinal(one.Text, other.Text);
}
