using ActorBroker.Client;
using ActorBroker.Client.Serdes;
using ActorBroker.Schemas;
using ActorBroker.WebConsole.Http;
using ActorBroker.WebConsole.Messages.Reading;
using ActorBroker.WebConsole.Sessions;

namespace ActorBroker.WebConsole.Subjects;

/// <summary>The routes that the schema pages need in addition to the registry's own API.</summary>
internal sealed class SubjectOverview
{
    private const int SampledOffsets = 20;
    private const int MaxSampledPartitions = 2_000;

    private readonly ReadingTurns limiter = new(2, TimeSpan.FromSeconds(10));

    public static void Map(RouteTable routes)
    {
        routes.Get(
            "/schemas", "Lists the built-in registry's subjects with their latest versions.",
            static () => SubjectJson.Default.SubjectRowArray, ListAsync);
        routes.Get(
            "/schemas/{subject}/topics", "Lists the topics that a subject is named after, or whose latest records use its schemas.",
            static () => SubjectJson.Default.SubjectUsage, new SubjectOverview().FindTopicsAsync);
    }

    private static async Task<IReadOnlyList<ListedVersion>> VersionsAsync(ConsoleRequest request, string? subject)
    {
        var host = request.Services.RegistryHost ?? throw ProblemException.NotFound("The schema registry is disabled (registry.enabled).");
        var registry = await host.GetRegistryAsync(request.Cancellation).ConfigureAwait(false);
        return await registry!.ListVersionsAsync(request.Hosted.Caller, subject, request.Cancellation).ConfigureAwait(false);
    }

    private static async Task<SubjectRow[]> ListAsync(ConsoleRequest request) =>
    [
        .. from version in await VersionsAsync(request, null).ConfigureAwait(false)
           group version by version.Subject into subject
           let latest = subject.MaxBy(static one => (!one.Deleted, one.Version))!
           select new SubjectRow(
               subject.Key, latest.Format.ToString().ToUpperInvariant(), latest.Version, latest.Id,
               subject.Count(static one => !one.Deleted), latest.Deleted),
    ];

    private async Task<SubjectUsage> FindTopicsAsync(ConsoleRequest request)
    {
        var subject = request.Route("subject");
        var versions = await VersionsAsync(request, subject).ConfigureAwait(false);
        if (versions.Count == 0)
        {
            throw ProblemException.NotFound($"Subject '{subject}' does not exist.");
        }

        var unqualified = subject.Split(':', 3) is ["", ['.', ..], var rest] ? rest : subject;
        var topics = await request.User.Admin.ListTopicsAsync(cancellation: request.Cancellation).ConfigureAwait(false);
        var readable = topics.Where(topic => request.Hosted.Caller.Allows(AclOperation.Read, AclResourceType.Topic, topic.Name)).ToList();
        using var permit = await limiter.EnterAsync(request.Services.Time, request.Cancellation).ConfigureAwait(false);
        var (found, complete) = await SampleAsync(request, readable, IsNamedAfter).ConfigureAwait(false);

        // An id is unique only within one context of one registry, whereas a GUID is a hash of the schema.
        var usesBuiltIn = request.Services.Options.SchemaRegistry is null;
        var byGuid = versions.ToLookup(static version => version.Guid, static version => version.Version);
        var byId = versions.Where(_ => usesBuiltIn).ToLookup(static version => version.Id, static version => version.Version);
        var rows = from topic in topics.Select(static topic => topic.Name).Order(StringComparer.Ordinal)
                   let byName = IsNamedAfter(topic)
                   let used = found[topic].SelectMany(address =>
                       address.Guid is { } guid ? byGuid[guid] : byName || unqualified == subject ? byId[address.Id] : [])
                   where byName || used.Any()
                   select new SubjectTopic(topic, byName, [.. used.Distinct().Order()]);
        return new SubjectUsage([.. rows], complete);

        bool IsNamedAfter(string topic) => unqualified == $"{topic}-key" || unqualified == $"{topic}-value";
    }

    /// <summary>Returns the schemas of each topic's latest records, and whether every partition was read.</summary>
    private static async Task<(ILookup<string, SchemaPointer> Found, bool Complete)> SampleAsync(
        ConsoleRequest request, List<TopicDescription> topics, Func<string, bool> isPreferred)
    {
        var (survey, cancellation) = (request.User.Admin.Survey, request.Cancellation);
        var starts = await survey.OffsetsAsync(topics, OffsetSpec.Earliest, cancellation: cancellation).ConfigureAwait(false);
        var ends = await survey.OffsetsAsync(topics, OffsetSpec.Latest, cancellation: cancellation).ConfigureAwait(false);
        var filled = ends.Where(end => starts.GetValueOrDefault(end.Key) < end.Value).ToList();
        var ranges = filled.OrderBy(end => (!isPreferred(end.Key.Topic), end.Key.Partition)).Take(MaxSampledPartitions).ToDictionary(
            static end => end.Key,
            end => new OffsetRange(Math.Max(starts.GetValueOrDefault(end.Key), end.Value - SampledOffsets), end.Value));
        var found = new HashSet<(string Topic, SchemaPointer? Address)>();
        var budget = new ReadBudget(MessageReader.MaxReadBytes, MessageReader.MaxReadMs, request.Services.Time);
        await using var reader = new RangeReader(request.User.Client());
        await foreach (var record in reader.ReadAsync(ranges, budget, cancellation).ConfigureAwait(false))
        {
            var topic = record.Partition.Topic;
            found.Add((topic, RecordFrame.Of(record, isKey: true)?.LikelyPointer));
            found.Add((topic, RecordFrame.Of(record, isKey: false)?.LikelyPointer));
        }

        return (
            found.Where(static one => one.Address is not null).ToLookup(static one => one.Topic, static one => one.Address!.Value),
            reader.Left.Count == 0 && ranges.Count == filled.Count && ends.Count == topics.Sum(static topic => topic.Partitions.Count));
    }
}
