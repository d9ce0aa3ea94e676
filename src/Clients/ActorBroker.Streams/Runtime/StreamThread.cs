using System.Diagnostics;
using ActorBroker.Client;
using ActorBroker.Protocol;

namespace ActorBroker.Streams;

/// <summary>One member of the group: it follows its assignment, processes records, commits, and rolls back after failures.</summary>
internal sealed class StreamThread : IDisposable
{
    /// <summary>The maximum time between two checks of the assignment and the clocks.</summary>
    private const int MaxStepMs = 100;

    private readonly StreamsInstance instance;
    private readonly string name;
    private readonly ThreadSignal signal = new();
    private readonly StreamGroupMembership membership;
    private readonly ThreadTasks tasks;
    private readonly OutputRejections rejections;
    private ThreadAssignment assignment = ThreadAssignment.None;
    private ProducerOutput? output;
    private ClusterSnapshot? metadata;
    private long nextCommitMs;
    private int consecutiveRollbacks;
    private volatile ThreadAssignment? runningAssignment;

    public StreamThread(StreamsInstance instance, int number)
    {
        this.instance = instance;
        name = $"{instance.Options.ApplicationId}-{instance.Tasks.ProcessId}-{number}";
        membership = StreamGroupMembership.Create(instance, name, signal.Set);
        rejections = new OutputRejections(instance.Options);
        tasks = new ThreadTasks(instance, number, signal.Set) { OnCallCompleted = OnCallCompleted, CommitsAfter = rejections.CommitsAfter };
    }

    public ThreadProgress Progress { get; } = new();

    public bool IsRunning => membership.IsSettled && runningAssignment == membership.Ownership.Target;

    public void Run()
    {
        using var registration = instance.Stopping.Register(signal.Set);
        membership.Start();
        while (!instance.Stopping.IsCancellationRequested)
        {
            Attempt(Step);
        }

        Attempt(Commit);
    }

    public void Dispose()
    {
        using (membership)
        using (tasks)
        {
            DiscardAll();
        }
    }

    /// <summary>Returns whether a new producer and a restart from the committed offsets can overcome an error.</summary>
    private static bool IsRecoverable(Exception? error) => error switch
    {
        StreamOutputException or KafkaException { Error: ErrorCode.TransactionAbortable, InnerException: not null } =>
            IsRecoverable(error.InnerException),
        RecordRejectedException or SerdeUnavailableException => true,
        KafkaException { Error: ErrorCode.CorruptMessage } => false,
        KafkaException known => known.IsRetriable || known.Error is ErrorCode.ProducerFenced or ErrorCode.InvalidProducerEpoch
            or ErrorCode.InvalidProducerIdMapping or ErrorCode.InvalidTxnState or ErrorCode.TransactionAbortable
            or ErrorCode.OutOfOrderSequenceNumber or ErrorCode.UnknownProducerId or ErrorCode.OperationNotAttempted
            or ErrorCode.IllegalGeneration or ErrorCode.UnknownMemberId or ErrorCode.StaleMemberEpoch or ErrorCode.FencedMemberEpoch
            or ErrorCode.RebalanceInProgress or ErrorCode.GroupIdNotFound or ErrorCode.TransactionCoordinatorFenced,
        _ => false,
    };

    private void Attempt(Action action)
    {
        try
        {
            action();
        }
        catch (Exception error) when (error is CorruptStateException || IsRecoverable(error))
        {
            // The outcome of a commit may be unknown. The stores are never ahead of it, so restoring them settles both cases.
            StreamsTrace.RollingBack(instance.Log, name, error.Message);
            StreamsTelemetry.Rollbacks.Add(1, StreamsTelemetry.Tags(instance.Options.ApplicationId));
            DiscardAll((error as CorruptStateException)?.Message);
            Progress.OnRolledBack(error.Message);
            var wasRejected = error.InnerException is RecordRejectedException;
            rejections.OnRolledBack(wasRejected);
            membership.RequestHeartbeat();
            if (!wasRejected)
            {
                instance.Stopping.WaitHandle.WaitOne(instance.Settings.Common.RetryPause(++consecutiveRollbacks));
            }
        }
    }

    /// <summary>Applies <c>max.poll.interval.ms</c> to each call, and not to all the calls that a commit waits for.</summary>
    private void OnCallCompleted()
    {
        membership.Ownership.Poll();
        Progress.OnActive();
    }

    private void Step()
    {
        Reconcile();
        if (output is null)
        {
            output = new ProducerOutput(instance, instance.Options.IsExactlyOnce ? name : null, rejections);
            output.Initialize(instance.Stopping);
            return;
        }

        if (!tasks.NeedsCommit)
        {
            nextCommitMs = Environment.TickCount64 + instance.Options.CommitIntervalMs;
            Progress.OnActive();
            if (Progress.RollbackReason is not null && tasks.RunningCount == assignment.Active.Count && tasks.IsCaughtUp)
            {
                Progress.OnAdvanced();
            }
        }

        // A rollback may be due to a slow synchronous function, so the repeated work is deferred too.
        output.DefersTransaction = Progress.RollbackReason is not null;
        tasks.Open(assignment, output);
        output.DefersTransaction |= tasks.HasAsyncProcessors;
        runningAssignment = tasks.RunningCount == assignment.Active.Count ? assignment : null;
        if (instance.Options.IsPaused?.Invoke() == true)
        {
            Commit();
            signal.Wait(MaxStepMs);
            return;
        }

        var hasMoved = tasks.Process(Math.Min(nextCommitMs, Environment.TickCount64 + MaxStepMs));
        rejections.Handle();
        var untilCommitMs = tasks.NeedsCommit ? nextCommitMs - Environment.TickCount64 : MaxStepMs;
        if (untilCommitMs <= 0 || tasks.NeedsEarlyCommit || output.DeferredBytes >= instance.Options.MaxUncommittedBytes)
        {
            Commit();
        }

        if (!hasMoved)
        {
            signal.Wait((int)Math.Clamp(Math.Min(untilCommitMs, tasks.MsUntilPunctuation), 1, MaxStepMs));
        }
    }

    private void Reconcile()
    {
        var target = membership.Ownership.Poll();
        if (target != assignment)
        {
            if (target.IsLost)
            {
                var wasWorking = tasks.HasAdvanced;
                DiscardAll();
                rejections.OnRolledBack(wasRejected: false);
                if (wasWorking)
                {
                    Progress.OnRolledBack("The thread lost its tasks before it could commit.");
                }
            }
            else
            {
                if (!assignment.Active.IsSubsetOf(target.Active))
                {
                    Commit();
                }

                Retain(target);
                StreamsTrace.Assigned(instance.Log, name, target);
            }

            assignment = target;
            membership.Ownership.Acknowledge(target);
            membership.RequestHeartbeat();
        }

        if (metadata != instance.Topics.Cluster.Snapshot && tasks.RunningCount == assignment.Active.Count)
        {
            metadata = instance.Topics.Cluster.Snapshot;
            if (tasks.HasNewInputs)
            {
                Commit();
                Retain(ThreadAssignment.None);
            }
        }
    }

    private void Commit()
    {
        if (output is null || !tasks.NeedsCommit)
        {
            return;
        }

        instance.Aborted.ThrowIfCancellationRequested();
        using var activity = StreamsTelemetry.StartCommit(instance.Options.ApplicationId);
        var started = Stopwatch.GetTimestamp();
        var hasAdvanced = tasks.HasAdvanced;
        tasks.Commit(output, offsets =>
        {
            if (instance.Options.IsExactlyOnce)
            {
                output.CommitTransaction(offsets, membership.Session);
            }
            else
            {
                membership.Session.CommitAsync(offsets, instance.Aborted).Block();
            }
        });
        consecutiveRollbacks = 0;
        rejections.OnCommitted();
        if (hasAdvanced)
        {
            Progress.OnAdvanced();
        }

        Progress.OnActive();
        var seconds = Stopwatch.GetElapsedTime(started).TotalSeconds;
        StreamsTelemetry.CommitDuration.Record(seconds, StreamsTelemetry.Tags(instance.Options.ApplicationId));
    }

    private void Retain(ThreadAssignment target, string? corruption = null)
    {
        runningAssignment = null;
        output?.IsDiscarding = true;
        tasks.Retain(target, corruption);
        output?.IsDiscarding = false;
    }

    private void DiscardAll(string? corruption = null)
    {
        Retain(ThreadAssignment.None, corruption);
        output?.Dispose();
        output = null;
    }
}
