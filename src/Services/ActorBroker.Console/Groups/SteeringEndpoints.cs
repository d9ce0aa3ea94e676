using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.WebConsole.Cluster;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Groups;

/// <param name="Partitions">Terms such as <c>orders</c> and <c>orders:0,1</c>, separated by spaces; null for all partitions.</param>
internal sealed record PauseBody(string? Partitions = null);

/// <param name="Paused">The partitions that are paused now; <c>*</c> for all, and empty for none.</param>
internal sealed record PauseResult(string Group, string Paused);

/// <param name="Through">The last offset to skip; null for only the next record.</param>
/// <param name="To">The topic that gets a copy of each record.</param>
/// <param name="From">The committed offset of the preview. Nothing is skipped if the group has moved since.</param>
internal sealed record SkipBody(
    string Topic, int Partition, long? Through = null, string? To = null, long? From = null, bool DryRun = false);

/// <param name="Offsets">The offsets of the first ten records.</param>
/// <param name="IsInterrupted">Whether the request finishes an earlier skip.</param>
internal sealed record SkipResult(long From, long NewOffset, long Count, IReadOnlyList<long> Offsets, bool IsInterrupted);

/// <summary>Pauses, resumes and moves groups while their consumers run.</summary>
internal static class SteeringEndpoints
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(55);

    public static void Map(RouteTable routes)
    {
        routes.Change(
            "POST", "/groups/{group}/pause", "Pauses a group, some of its partitions, or the queue that has a topic of this name.",
            static () => SteeringEndpointJson.Default.PauseBody, static () => SteeringEndpointJson.Default.PauseResult,
            static (request, body) => SteerAsync(request, body, request.User.Admin.Steering.PauseAsync));
        routes.Change(
            "POST", "/groups/{group}/resume", "Ends a pause, and cancels an unfinished live reset or skip.",
            static () => SteeringEndpointJson.Default.PauseBody, static () => SteeringEndpointJson.Default.PauseResult,
            static (request, body) => SteerAsync(request, body, request.User.Admin.Steering.ResumeAsync));
        routes.Ask(
            "/groups/{group}/skip", "Passes over the record at a running group's committed offset. Set dryRun to preview the result.",
            static () => SteeringEndpointJson.Default.SkipBody, static () => SteeringEndpointJson.Default.SkipResult, SkipAsync);
    }

    /// <summary>Runs an operation that waits for the members, for less time than proxies wait for a response.</summary>
    public static async Task<T> LimitAsync<T>(ConsoleRequest request, Func<IProgress<string>, CancellationToken, Task<T>> operation)
    {
        var progress = new LatestProgress();
        using var limit = request.Services.Time.Timeout(MaxWait, request.Cancellation);
        try
        {
            return await operation(progress, limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!request.Cancellation.IsCancellationRequested)
        {
            throw ProblemException.Conflict(
                $"The change has not finished after {MaxWait.TotalSeconds} seconds. {progress.Text}.",
                "Repeat it to keep waiting, or resume the group to cancel it.");
        }
        finally
        {
            request.Watch().GroupsChanged();
        }
    }

    private static async Task<PauseResult> SteerAsync(
        ConsoleRequest request, PauseBody body,
        Func<string, PartitionSelection?, IProgress<string>?, CancellationToken, Task<PartitionSelection>> operation)
    {
        var group = request.Route("group");
        var partitions = body.Partitions is null ? null : Parse(body.Partitions);
        var paused = await LimitAsync(request, (progress, token) => operation(group, partitions, progress, token)).ConfigureAwait(false);
        return new(group, $"{paused}");
    }

    private static PartitionSelection Parse(string text)
    {
        try
        {
            return PartitionSelection.Parse(text) is { IsEmpty: false } partitions
                ? partitions
                : throw ProblemException.BadInput("No partitions are selected.");
        }
        catch (FormatException error)
        {
            throw ProblemException.BadInput(error.Message);
        }
    }

    private static async Task<SkipResult> SkipAsync(ConsoleRequest request, SkipBody body)
    {
        if (!body.DryRun)
        {
            request.EnsureMayChange();
        }

        if (body.Topic is null || TopicName.Problem(body.Topic) is not null || body.Partition < 0)
        {
            throw ProblemException.BadInput("'topic' and 'partition' must name a partition.");
        }

        var steering = request.User.Admin.Steering;
        var plan = await steering
            .PlanSkipAsync(request.Route("group"), new(body.Topic, body.Partition), body.Through, body.To, request.Cancellation)
            .ConfigureAwait(false);
        if ((body.From ?? plan.From) != plan.From
            || !(body.DryRun
                || await LimitAsync(request, (progress, token) => steering.SkipAsync(plan, progress, token)).ConfigureAwait(false)))
        {
            throw ProblemException.Conflict(
                "Nothing was skipped, because the committed offset has moved.", "Check whether the group is still stuck.");
        }

        return new(plan.From, plan.To, plan.Count, [.. plan.Records.Select(static record => record.Offset)], plan.IsInterrupted);
    }

    private sealed class LatestProgress : IProgress<string>
    {
        public string Text { get; private set; } = "Waiting for the cluster";

        public void Report(string value) => Text = value;
    }
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(PauseBody))]
[JsonSerializable(typeof(PauseResult))]
[JsonSerializable(typeof(SkipBody))]
[JsonSerializable(typeof(SkipResult))]
internal sealed partial class SteeringEndpointJson : JsonSerializerContext;
