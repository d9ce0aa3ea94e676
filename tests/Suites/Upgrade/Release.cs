using System.Globalization;

namespace ActorBroker.Upgrade;

/// <summary>A released version: one line of <c>tests/Suites/Upgrade/versions</c>.</summary>
/// <param name="Level">The <c>metadata.version</c> of its new clusters.</param>
/// <param name="HasCommitLog">Whether it writes a commit log. Its fixture then has an unreplayed one.</param>
/// <param name="HasLinks">Whether its new clusters have <c>mirror.version</c> and <c>tiering.version</c> 1. Its fixture then
/// also has the state of links, tiering, the registry, Connect, SQL and Streams.</param>
/// <param name="HasQueues">Whether it has queues. Its fixture then also has their state.</param>
/// <param name="HasMqtt">Whether it has MQTT. Its fixture then also has sessions, retained messages and wills.</param>
internal sealed record Release(string Name, short Level, bool HasCommitLog, bool HasLinks, bool HasQueues, bool HasMqtt = false)
{
    /// <summary>Gets the first commit with queues. It is not a release, so its fixture has only queues.</summary>
    public static Release FirstQueues { get; } = new("queues-dc591a03", 33, HasCommitLog: false, HasLinks: false, HasQueues: true);

    /// <summary>Gets the first build with MQTT. It is not a release, so its fixture has only MQTT's state.</summary>
    public static Release FirstMqtt { get; } = new("mqtt-first", 33, HasCommitLog: false, HasLinks: false, HasQueues: false, HasMqtt: true);

    /// <summary>Gets the first commit with imported users. Its fixture has only what <see cref="HasImports"/> names.</summary>
    public static Release FirstImports { get; } =
        new("imports-68b080ec", 33, HasCommitLog: false, HasLinks: false, HasQueues: false) { HasImports = true };

    /// <summary>Gets the first build with <c>services.version</c> 2. Its fixture has only what <see cref="HasLosses"/> names.</summary>
    public static Release FirstLosses { get; } =
        new("losses-first", 33, HasCommitLog: false, HasLinks: false, HasQueues: false) { HasLosses = true };

    /// <summary>Gets the first build with paused groups and deleted topics. Its fixture has only those.</summary>
    public static Release FirstSteering { get; } =
        new("steering-first", 33, HasCommitLog: false, HasLinks: false, HasQueues: false) { HasSteering = true };

    /// <summary>Gets the first build with Event Grid. Its fixture has only that.</summary>
    public static Release FirstEventGrid { get; } =
        new("event-grid-first", 33, HasCommitLog: false, HasLinks: false, HasQueues: false) { HasEventGrid = true };

    public static IReadOnlyList<Release> All { get; } =
    [
        .. File.ReadLines("tests/Suites/Upgrade/versions").Where(static line => !line.StartsWith('#')).Select(static line => line.Split(' '))
            .Select(static words => new Release(
                words[0], short.Parse(words[2], CultureInfo.InvariantCulture), words.Contains("commit-log"), words.Contains("links"),
                words.Contains("queues"), words.Contains("mqtt"))
            {
                HasEntities = words.Contains("entities"),
                HasRestores = words.Contains("restores"),
                HasCheckpoints = words.Contains("checkpoints"),
                HasOwnerGroups = words.Contains("owner-groups"),
                HasTenants = words.Contains("tenants"),
                HasImports = words.Contains("imports"),
                HasLosses = words.Contains("losses"),
                HasSteering = words.Contains("steering"),
                HasEventGrid = words.Contains("event-grid"),
            }),
    ];

    /// <summary>Gets whether its fixture has Service Bus entities and an event hub.</summary>
    public bool HasEntities { get; private init; }

    /// <summary>Gets whether its fixture has <c>mirror.version</c> 2, with a restored topic and switched mirrors.</summary>
    public bool HasRestores { get; private init; }

    /// <summary>Gets whether links, connectors, queries and feeds store the groups of the user that they run as.</summary>
    public bool HasOwnerGroups { get; private init; }

    /// <summary>Gets whether its new clusters have <c>services.version</c> 1.</summary>
    public bool HasCheckpoints { get; private init; }

    /// <summary>Gets whether its fixture has encrypted secrets and backups, creators, and limits of users.</summary>
    public bool HasTenants { get; private init; }

    /// <summary>Gets whether its fixture has imported users, a consistent-hash exchange and stored MQTT rules.</summary>
    public bool HasImports { get; private init; }

    /// <summary>Gets whether its fixture has a record of losses, and the held messages of a stopped binding.</summary>
    public bool HasLosses { get; private init; }

    /// <summary>Gets whether its fixture has paused groups, an unfinished live reset, and a deleted and a protected topic.</summary>
    public bool HasSteering { get; private init; }

    /// <summary>
    /// Gets whether its fixture has Event Grid's topics and subscriptions, and a message that was abandoned with a delay.
    /// </summary>
    public bool HasEventGrid { get; private init; }

    public string Fixture => $"tests/Suites/Upgrade/kept/{Name}.tar.gz";

    public static Release Find(string name) =>
        All.Concat([FirstQueues, FirstMqtt, FirstImports, FirstLosses, FirstSteering, FirstEventGrid])
            .FirstOrDefault(release => release.Name == name)
        ?? throw new ArgumentException($"tests/Suites/Upgrade/versions does not list {name}.");
}
