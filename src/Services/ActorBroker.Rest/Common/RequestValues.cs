using System.Globalization;
using System.Text.Json.Serialization.Metadata;
using System.Text.RegularExpressions;
using ActorBroker.Client;
using ActorBroker.Http;

namespace ActorBroker.Rest.Common;

/// <summary>Reads and validates the values in a request's path, query and headers.</summary>
internal static partial class RequestValues
{
    private static readonly string[] TimeFormats = ["yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK", "yyyy-MM-dd'T'HH:mmK", "yyyy-MM-dd"];
    private static readonly long MaxTimeMs = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    /// <summary>Returns the route's topic, after checking the caller's permission on it.</summary>
    public static string Topic(this ServiceRequest request, AclOperation operation)
    {
        var topic = request.Route("topic");
        request.Caller.Demand(operation, AclResourceType.Topic, topic);
        return topic;
    }

    /// <summary>Returns the route's group, after checking the caller's permission on it.</summary>
    public static string Group(this ServiceRequest request, AclOperation operation)
    {
        var group = request.Route("group");
        request.Caller.Demand(operation, AclResourceType.Group, group);
        return group;
    }

    public static int Partition(this ServiceRequest request, TopicDescription topic) =>
        RestErrors.CheckPartition(topic, ParseNumber(request.Route("partition"), "partition", long.MinValue));

    public static string? Query(this ServiceRequest request, string name) => request.Http.Request.Query[name];

    public static long? Number(this ServiceRequest request, string name, long min) =>
        request.Query(name) is { } text ? ParseNumber(text, name, min) : null;

    /// <summary>Rejects a misspelled parameter, which would otherwise silently select the wrong records.</summary>
    public static void CheckQuery(this ServiceRequest request, string[] known)
    {
        if (request.Http.Request.Query.Keys.FirstOrDefault(name => !known.Contains(name)) is { } unknown)
        {
            throw RestErrors.Create(400, $"Unknown query parameter '{unknown}'. This route accepts {string.Join(", ", known)}.");
        }
    }

    public static Task RespondAsync<T>(this ServiceRequest request, T value, JsonTypeInfo<T> type) =>
        request.WriteJsonAsync(value, type, MediaTypes.ResponseTo(request.Http.Request));

    public static long ParseNumber(string text, string name, long min) =>
        !long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var value)
            ? throw RestErrors.Create(400, $"{name} must be an integer, but is '{text}'.")
            : value >= min ? value : throw RestErrors.Create(400, $"{name} must be at least {min}, but is {value}.");

    /// <summary>Parses Unix milliseconds or an ISO 8601 time. A space stands for a plus sign that was not escaped in a URL.</summary>
    public static long ParseTime(string text, string name)
    {
        if (!long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var ms))
        {
            var iso = BelowMilliseconds().Replace(text.Length > 10 && text[10] == ' ' ? $"{text[..10]}T{text[11..]}" : text, "");
            ms = DateTimeOffset.TryParseExact(
                iso.Replace(' ', '+'), TimeFormats, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
                ? time.ToUnixTimeMilliseconds()
                : -1;
        }

        return ms >= 0 && ms <= MaxTimeMs
            ? ms
            : throw RestErrors.Create(400, $"{name} must be Unix milliseconds or a time such as 2026-01-05T10:00:00Z, but is '{text}'.");
    }

    /// <summary>Rejects a missing array or a null item, which the serializer does not check.</summary>
    public static T[] Required<T>(T[]? items, string name)
        where T : class =>
        items is not null && Array.TrueForAll(items, static item => item is not null)
            ? items
            : throw RestErrors.Create(422, $"\"{name}\" must be an array without null items.");

    [GeneratedRegex(@"(?<=\.[0-9]{3})[0-9]+")]
    private static partial Regex BelowMilliseconds();
}
