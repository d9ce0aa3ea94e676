using System.Text.Json.Serialization.Metadata;
using System.Text.RegularExpressions;
using ActorBroker.Client;
using ActorBroker.Platform;
using ActorBroker.Protocol;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.ClusterLinks;

/// <summary>Cluster links. The broker validates, authorizes and audits each operation.</summary>
internal static class ClusterLinkEndpoints
{
    private const int SwitchWaitMs = 1000;

    private static ClusterLinkPageJson Json => ClusterLinkPageJson.Default;

    public static void Map(RouteTable routes)
    {
        routes.Get("/links", "Lists the cluster links with the state and lag of their partitions. Secrets are null.",
            static () => Json.IReadOnlyListClusterLinkDescription,
            static request => request.User.Admin.Links.DescribeAsync(null, request.Cancellation));
        routes.Get("/links/{link}", "Describes a cluster link.", static () => Json.ClusterLinkDescription,
            static async request =>
                (await request.User.Admin.Links.DescribeAsync(request.Route("link"), request.Cancellation).ConfigureAwait(false))[0]);
        routes.Change("POST", "/links/{link}?dryRun", "Creates a cluster link.", static () => Json.ClusterLinkSettingsBody, Result,
            static (request, body) => ConfigureAsync(request, ClusterLinkAction.Create, body));
        routes.Change("PATCH", "/links/{link}?dryRun", "Changes a link's settings.", static () => Json.ClusterLinkSettingsBody, Result,
            static (request, body) => ConfigureAsync(request, ClusterLinkAction.Alter, body));
        routes.Change("DELETE", "/links/{link}?dryRun", "Deletes a link that has no active mirrors.", Result,
            static request => SendAsync(request, ClusterLinkAction.Delete, Arguments(request)));
        MapScoped("pause", ClusterLinkAction.Pause, "Pauses a link or one of its topics.");
        routes.Change("POST", "/links/{link}/resume?dryRun", "Resumes mirroring. `resolution` is `skip-gap`, `truncate` or null.",
            static () => Json.ClusterLinkResumeBody, Result, ResumeAsync);
        MapScoped("promote", ClusterLinkAction.Promote, "Opens mirrors for writes once they catch up. Repeat until `pending` is empty.");
        MapScoped("failover", ClusterLinkAction.Failover, "Opens mirrors for writes without the source. Repeat until `pending` is empty.");
        routes.Get("/mirrors", "Lists the topics that a link makes read-only. Empty without Describe on the cluster.",
            static () => Json.IReadOnlyListMirrorTopicRow, ListMirrorsAsync);

        void MapScoped(string verb, ClusterLinkAction action, string summary) => routes.Change(
            "POST", $"/links/{{link}}/{verb}?dryRun", summary, static () => Json.ClusterLinkScopeBody, Result,
            (request, body) => SendAsync(request, action, Arguments(request, body.Topic)));
    }

    private static JsonTypeInfo<ClusterLinkResult> Result() => Json.ClusterLinkResult;

    private static ClusterLinkRequest Arguments(ConsoleRequest request, string? topic = null) => new(request.Route("link"))
    {
        Topics = topic is null ? null : Regex.Escape(topic),
        DryRun = request.QueryFlag("dryRun"),
        WaitMs = SwitchWaitMs,
    };

    private static Task<ClusterLinkResult> SendAsync(ConsoleRequest request, ClusterLinkAction action, ClusterLinkRequest arguments) =>
        request.User.Admin.Links.ChangeAsync(action, arguments, request.Cancellation);

    private static Task<ClusterLinkResult> ConfigureAsync(ConsoleRequest request, ClusterLinkAction action, ClusterLinkSettingsBody body)
    {
        if (request.Services.HasConfiguredMasks)
        {
            throw new ProblemException(
                403, "MASKED", "console.masking is set, and a link could mirror a masked topic under another name.",
                "Create or change the link with `actorbroker links`.");
        }

        var settings = new Dictionary<string, string?>();
        foreach (var line in PropertiesSyntax.Parse(body.Properties ?? ""))
        {
            settings[line.Name] = line.Value;
        }

        foreach (var (name, value) in body.Settings?.AsEnumerable() ?? [])
        {
            settings[name] = value;
        }

        return SendAsync(request, action, Arguments(request) with { Settings = settings });
    }

    private static Task<ClusterLinkResult> ResumeAsync(ConsoleRequest request, ClusterLinkResumeBody body) =>
        SendAsync(request, ClusterLinkAction.Resume, Arguments(request, body.Topic) with
        {
            Partition = body.Partition,
            Resolution = body.Resolution switch
            {
                null => ClusterLinkResolution.Retry,
                "skip-gap" => ClusterLinkResolution.SkipGap,
                "truncate" => ClusterLinkResolution.Truncate,
                _ => throw ProblemException.BadInput($"Unknown resolution '{body.Resolution}'.", "Use skip-gap or truncate."),
            },
        });

    private static async Task<IReadOnlyList<MirrorTopicRow>> ListMirrorsAsync(ConsoleRequest request)
    {
        // The topic pages poll this route for every user, so a denial must not reach the audit log.
        if (!request.MayDescribe(AclResourceType.Cluster, ""))
        {
            return [];
        }

        try
        {
            return
            [
                .. from link in await request.User.Admin.Links.ListAsync(request.Cancellation).ConfigureAwait(false)
                   from topic in link.Topics
                   where topic.State != MirrorStateNames.Writable
                   select new MirrorTopicRow(topic.Name, link.Name, topic.State),
            ];
        }
        catch (KafkaException e) when (e.Error is ErrorCode.UnsupportedVersion or ErrorCode.ClusterAuthorizationFailed)
        {
            // A standalone console may be connected to Apache Kafka, and cannot check permissions in advance.
            return [];
        }
    }
}
