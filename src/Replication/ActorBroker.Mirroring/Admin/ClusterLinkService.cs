using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ActorBroker.Metadata;
using ActorBroker.Mirroring.Following;
using ActorBroker.Mirroring.Switching;
using ActorBroker.Mirroring.Verifying;
using ActorBroker.Model.Services;
using ActorBroker.Protocol;
using ClusterLinkDescription = ActorBroker.Client.ClusterLinkDescription;
using ClusterLinkJson = ActorBroker.Client.ClusterLinkJson;
using ClusterLinkRequest = ActorBroker.Client.ClusterLinkRequest;
using ClusterLinkResolution = ActorBroker.Client.ClusterLinkResolution;
using ClusterLinkResult = ActorBroker.Client.ClusterLinkResult;
using KafkaException = ActorBroker.Client.KafkaException;
using OffsetSpec = ActorBroker.Client.OffsetSpec;

namespace ActorBroker.Mirroring.Admin;

/// <summary>Decodes and dispatches the requests of the ClusterLinks API.</summary>
internal sealed class ClusterLinkService(MirroringContext context, MirrorSurvey survey, LinkFollowing following, CancellationToken stopping)
{
    /// <summary>Leaders change partition states too, so a compare-and-set can fail without a second operator.</summary>
    private const int MaxAttempts = 5;

    /// <summary>Describe must stay fast while the source is down.</summary>
    private static readonly TimeSpan LagLookupTimeout = TimeSpan.FromSeconds(1);

    private readonly ClusterLinkEditor editor = new(context, following);
    private readonly MirrorVerifier verifier = new(context);

    public async Task<ClusterLinksResponse> HandleAsync(
        ClusterLinksRequest request, CallerIdentity caller, Func<AclOperation, string, bool> allowsOnTopic)
    {
        var response = new ClusterLinksResponse();
        try
        {
            var arguments = Parse(request, ClusterLinkJson.Default.ClusterLinkRequest);
            var call = new ClusterLinkCall(arguments, caller, allowsOnTopic, stopping);
            if (!request.IsChange)
            {
                response.Json = await ReadAsync(request, call).ConfigureAwait(false);
                return response;
            }

            response.Audit = arguments.DryRun ? null : (call.Name, Summarize(request.Action, arguments));
            var result = await ChangeAsync(request.Action, call).ConfigureAwait(false);
            response.Json = JsonSerializer.SerializeToUtf8Bytes(result, ClusterLinkJson.Default.ClusterLinkResult);
            if (!arguments.DryRun && result.Pending.Count == 0)
            {
                SwitchTrace.Completed(context.Log, call.Name, request.Action, caller.Principal);
            }
        }
        catch (KafkaException error)
        {
            (response.ErrorCode, response.ErrorMessage) = (error.Error, SourceProbe.ReasonOf(error));
        }
        catch (Exception error) when (!stopping.IsCancellationRequested)
        {
            // Closing the connection instead would make the client retry until its timeout, without a reason.
            SwitchTrace.RequestFailed(context.Log, error, request.Action);
            response.ErrorCode = ErrorCode.UnknownServerError;
            response.ErrorMessage = $"{request.Action} failed with {error.GetType().Name}. See the log of broker {context.Self}.";
        }

        return response;
    }

    private static T Parse<T>(ClusterLinksRequest request, JsonTypeInfo<T> type)
    {
        try
        {
            return JsonSerializer.Deserialize(request.Json, type) ?? throw new JsonException();
        }
        catch (JsonException error)
        {
            // The parser's message may quote a secret.
            throw ClusterLinkCall.Rejected($"The arguments of {request.Action} are malformed at byte {error.BytePositionInLine ?? 0}.");
        }
    }

    /// <summary>Describes a change for the audit, with the names of its settings but not their values.</summary>
    private static string Summarize(ClusterLinkAction action, ClusterLinkRequest request) => action.ToString().ToLowerInvariant()
        + (request.Settings is { Count: > 0 } settings ? $"; settings {string.Join(", ", settings.Keys)}" : "")
        + (request.Topics is { } topics ? $"; topics {topics}" : "")
        + (request.Partition is { } partition ? $"; partition {partition}" : "")
        + (request.Resolution != ClusterLinkResolution.Retry ? $"; resolution {request.Resolution}" : "")
        + (request.MaxLostRecords > 0 ? $"; discarding up to {request.MaxLostRecords} records" : "");

    private async Task<byte[]> ReadAsync(ClusterLinksRequest request, ClusterLinkCall call)
    {
        var image = context.Cluster.Image;
        switch (request.Action)
        {
            case ClusterLinkAction.NodeStatus:
                var local = await survey.ReadLocalAsync(call.LinkIn(image), stopping).ConfigureAwait(false);
                local = local with { Partitions = [.. local.Partitions.Where(status => call.Allows(AclOperation.Describe, status.Topic))] };
                local = local with { Warnings = WarningsFor(call.Caller, local.Warnings) };
                return JsonSerializer.SerializeToUtf8Bytes(local, MirrorStatusJson.Default.MirrorNodeStatus);
            case ClusterLinkAction.Verify:
                var range = Parse(request, ClusterLinkJson.Default.MirrorVerifyRequest);
                call.Demand(AclOperation.Read, range.Topic ?? throw ClusterLinkCall.Rejected("The request does not name a topic."));
                var verification = await verifier.VerifyAsync(range, stopping).ConfigureAwait(false);
                return JsonSerializer.SerializeToUtf8Bytes(verification, ClusterLinkJson.Default.MirrorVerification);
            default:
                IEnumerable<ClusterLink> links = call.Request.Link is null ? image.ClusterLinks.Values : [call.LinkIn(image)];
                var descriptions = await Task.WhenAll(links.OrderBy(static link => link.Name, StringComparer.Ordinal).Select(DescribeAsync))
                    .ConfigureAwait(false);
                return JsonSerializer.SerializeToUtf8Bytes(descriptions, ClusterLinkJson.Default.Descriptions);
        }

        async Task<ClusterLinkDescription> DescribeAsync(ClusterLink link)
        {
            var description = ClusterLinkDescriber.Describe(
                link, MirrorView.AllOf(image, link).FindAll(topic => call.Allows(AclOperation.Describe, topic.Name)),
                request.Action == ClusterLinkAction.Describe ? await GatherAsync(link).ConfigureAwait(false) : null);
            return description with { Warnings = WarningsFor(call.Caller, description.Warnings), ProducerIdFloor = image.ProducerIdFloor };
        }
    }

    /// <summary>Warnings quote errors and name topics and groups of both clusters, so only those who manage links may read them.</summary>
    private IReadOnlyList<string> WarningsFor(CallerIdentity caller, IReadOnlyList<string> warnings) =>
        warnings.Count == 0 || LinkOwner.AllowsOnCluster(context, caller, AclOperation.Alter)
            ? warnings
            : [$"The link has {warnings.Count} warning(s). Reading them needs Alter on the cluster."];

    /// <summary>Gathers the status. Paused and stopped partitions do not fetch, so their lag is looked up at the source.</summary>
    private async Task<ClusterLinkStatus> GatherAsync(ClusterLink link)
    {
        var status = await survey.GatherAsync(link, stopping).ConfigureAwait(false);
        var idle = MirrorView.AllOf(context.Cluster.Image, link).FindAll(topic => topic.Mirror.AcceptsMirrorAppends
            && (link.IsPaused || topic.State == MirrorState.Paused
                || topic.Mirror.Partitions.Values.Any(static state => state.StopReason != MirrorStopReason.None)));
        if (idle.Count == 0)
        {
            return status;
        }

        try
        {
            using var deadline = new CancellationTokenSource(LagLookupTimeout, context.Time);
            using var source = new SourceProbe(context, link);
            var ends = await source.ListOffsetsAsync(idle, OffsetSpec.Latest, deadline.Token).ConfigureAwait(false);
            return status with
            {
                Leaders = status.Leaders.ToDictionary(static entry => entry.Key, entry =>
                    ends.GetValueOrDefault(entry.Key, -1) is >= 0 and var end ? entry.Value with { SourceEndOffset = end } : entry.Value),
            };
        }
        catch (Exception error) when (error is KafkaException or OperationCanceledException)
        {
            return status with { Warnings = [.. status.Warnings, "The source did not respond, so the lag may be higher than shown."] };
        }
    }

    private async Task<ClusterLinkResult> ChangeAsync(ClusterLinkAction action, ClusterLinkCall call)
    {
        if (context.Cluster.Image.MirroringProblem is { } problem)
        {
            throw ClusterLinkCall.Rejected(problem);
        }

        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await DispatchAsync(action, call).ConfigureAwait(false);
            }
            catch (KafkaException error) when (error.Error == ErrorCode.InvalidUpdateVersion && attempt < MaxAttempts)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(context.Options.RetryBackoffMs), context.Time, stopping).ConfigureAwait(false);
            }
        }
    }

    private async Task<ClusterLinkResult> SwitchAsync(Task<ClusterLinkResult> topics, ClusterLinkCall call) =>
        await ServiceTakeoverReport.AddToAsync(await topics.ConfigureAwait(false), context, call).ConfigureAwait(false);

    private Task<ClusterLinkResult> DispatchAsync(ClusterLinkAction action, ClusterLinkCall call) => action switch
    {
        ClusterLinkAction.Create => editor.CreateAsync(call),
        ClusterLinkAction.Alter => editor.AlterAsync(call),
        ClusterLinkAction.Delete => editor.DeleteAsync(call),
        ClusterLinkAction.Pause => new MirrorPausing(context, survey).PauseAsync(call),
        ClusterLinkAction.Resume => new MirrorPausing(context, survey).ResumeAsync(call),
        ClusterLinkAction.Promote => SwitchAsync(new MirrorSwitchover(context, survey, following).PromoteAsync(call), call),
        ClusterLinkAction.Failover => SwitchAsync(new MirrorSwitchover(context, survey, following).FailOverAsync(call), call),
        ClusterLinkAction.Reverse => new MirrorReversal(context, survey, editor, call).RunAsync(),
        _ => throw ClusterLinkCall.Rejected($"This broker does not know the cluster link action {action}. Upgrade it."),
    };
}
