using ActorBroker.Engine;
using ActorBroker.Metadata;
using ActorBroker.Metadata.ContinuousBalancing;
using ActorBroker.Model;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Controllers;

/// <summary>
/// Runs <see cref="ContinuousBalancer"/> on the thread pool, because a plan can take seconds, and sends its steps to the controller.
/// Messages: the <see cref="ControllerState"/> after each load report.
/// Supervision: it stops with its parent, the controller. A restart loses only the plan and the timeouts.
/// </summary>
internal sealed class BalancerActor : HandlerActor
{
    private readonly ControllerSetup setup;
    private readonly BalancerMetrics metrics;
    private readonly ContinuousBalancer balancer = new();
    private readonly ILogger log = ActorLogger.Of(Context);
    private MonotonicTime nextRoundAt;
    private bool isBusy;

    public BalancerActor(ControllerSetup setup)
    {
        (this.setup, metrics) = (setup, setup.Metrics.Balancer);
        Receive<ControllerState>(OnState);
        Receive<BalancerRound>(OnRound);
        Receive<BalancerStepsTaken>(OnTaken);
        Receive<VerdictReply>(_ => isBusy = false);
        Receive<Status.Failure>(OnFailed);
    }

    protected override void PostStop() => metrics.Round = null;

    private void OnState(ControllerState state)
    {
        var (options, now) = (setup.Balancing(), MonotonicTime.Of(setup.Time));
        if (!options.Enabled)
        {
            metrics.Round = null;
        }

        if (!isBusy && now >= nextRoundAt)
        {
            // Reports arrive once per interval, and sometimes slightly early.
            (isBusy, nextRoundAt) = (true, now + (options.IntervalMs * 9L / 10));
            Task.Run(() => balancer.RunRound(state, options, now)).PipeTo(Self);
        }
    }

    private void OnRound(BalancerRound round)
    {
        var command = round.Command;
        if (setup.Balancing().Enabled)
        {
            Publish(round);
        }
        else
        {
            command = command with { Steps = command.Steps.RemoveAll(static step => step.Target is not null) };
        }

        Context.Parent.Tell(command, Self);
    }

    private void Publish(BalancerRound round)
    {
        if (round.Restriction is { } reason && reason != metrics.Round?.Restriction)
        {
            BalancerTrace.Waiting(log, reason);
        }

        if (round.Refusals is [var first, ..] && round.Refusals.Count != metrics.Round?.Refusals.Count)
        {
            BalancerTrace.Blocked(log, round.Refusals.Count, first.Message);
        }

        metrics.Round = round;
    }

    private void OnTaken(BalancerStepsTaken taken)
    {
        isBusy = false;
        foreach (var step in taken.Steps)
        {
            var topic = setup.Cluster.Image.FindTopic(step.Partition.TopicId)?.Name;
            if (step.Target is { } target)
            {
                var replicas = string.Join(',', target);
                metrics.Started.Add(1);
                BalancerTrace.Started(log, topic, step.Partition.Partition, replicas, step.Reason);
            }
            else
            {
                metrics.Cancelled.Add(1);
                BalancerTrace.Cancelled(log, topic, step.Partition.Partition, step.Reason);
            }
        }
    }

    private void OnFailed(Status.Failure failure)
    {
        isBusy = false;
        BalancerTrace.Failed(log, failure.Cause);
    }
}
