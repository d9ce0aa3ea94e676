using System.Collections.Immutable;
using ActorBroker.Model;
using ActorBroker.Model.Configs;

namespace ActorBroker.Metadata.Decisions;

/// <summary>Registrations of brokers and their sessions: who is alive, and who may lead.</summary>
internal sealed class BrokerDecisions(ControllerOptions options, PartitionRules partitions, HealthDecisions health)
{
    public ControllerReply Decide(Draft draft, RegisterBroker command)
    {
        var existing = draft.Image.Brokers.GetValueOrDefault(command.Id);
        if (RegistrationProblem(draft, command, existing) is { } problem)
        {
            return new BrokerRegistration(new BrokerEpoch(-1), problem);
        }

        var isNewCluster = draft.Image.Brokers.IsEmpty && draft.Image.Topics.IsEmpty;
        if (isNewCluster)
        {
            FeatureDecisions.Begin(draft, command.Features);
        }

        var isRepeated = existing?.IncarnationId == command.IncarnationId;
        var epoch = isRepeated ? existing!.Epoch : new BrokerEpoch(Math.Max(draft.Image.Version, existing?.Epoch.Value ?? 0) + 1);
        draft.Add(new BrokerRegistered(
            new BrokerImage(command.Id, epoch, command.IncarnationId, command.Endpoints, command.Rack, !isRepeated || existing!.Fenced)
            {
                InControlledShutdown = isRepeated && existing!.InControlledShutdown,
                LogDirs = command.LogDirs,
                CordonedLogDirs = Cordoned(draft, command.CordonedDirs),
                Features = command.Features,
            }));
        if (isNewCluster)
        {
            draft.SetConfig(
                ClusterDefaults.Resource, ClusterDefaults.TimestampAfterKey,
                TopicConfigs.Find(TopicConfigNames.MessageTimestampAfterMaxMs)!.Default);
        }

        if (isNewCluster && options.HasClusterProfile)
        {
            draft.SetConfig(ClusterDefaults.Resource, ClusterDefaults.ProfileKey, "1");
        }

        if (isNewCluster && options.HasDeletedRetention && UndeleteWindow.IsSupported(draft.Image))
        {
            draft.SetConfig(ClusterDefaults.Resource, ClusterDefaults.DeletedRetentionKey, $"{ClusterDefaults.DefaultDeletedRetentionMs}");
        }

        if (isNewCluster && options.HasDefaultAudit)
        {
            draft.SetConfig(ClusterDefaults.Resource, ClusterDefaults.AuditKey, "1");
        }

        ReplicationDefaultRules.OnRegistered(draft, options.Replication, command.Replication, isNewCluster);
        if (!isRepeated)
        {
            BrokerModeRules.OnRegistered(draft, command);
            NoteBreak(draft, existing);
            draft.Steadiness = draft.Steadiness.NoteFencing(command.Id, null);
            draft.Sessions = draft.Sessions.Begin(command.Id, draft.Now);
            LossRules.RemoveOutdated(draft);
            LossRules.WithdrawMissing(draft, partitions, command.Id, command.Logs);
            partitions.OnRestarted(draft, command.Id, existing is null ? null : new RestartLoss(command, existing));
            LossRules.RestoreReturned(draft, command.Id, command.Logs);
        }

        return new BrokerRegistration(epoch);
    }

    /// <summary>Those that the metadata can say at their level: what a broker wants besides is taken with its next heartbeat after an upgrade.</summary>
    private static ImmutableArray<Guid> Cordoned(Draft draft, ImmutableArray<Guid> wanted) => draft.Allows(MetadataLevel.CordonedDirectories) ? wanted : [];

    private Verdict? RegistrationProblem(Draft draft, RegisterBroker command, BrokerImage? existing)
    {
        if (command.Id.Value < 0)
        {
            return new Verdict(MetadataError.InvalidRequest,
                $"{command.Id} is not a valid node id: ids start at 0. Change node.id on that node.");
        }

        if (command.ClusterId is { } cluster && options.ClusterId is { } expected && cluster != expected)
        {
            return new Verdict(
                MetadataError.InconsistentClusterId,
                $"Broker {command.Id} has data from cluster {cluster}, but this is cluster {expected}. Check its data directories and "
                + "the addresses of its voters.");
        }

        if (command.ImageVersion > draft.Image.Version)
        {
            return new Verdict(
                MetadataError.InvalidRequest,
                $"Broker {command.Id} has version {command.ImageVersion} of the metadata, but the controller has only version "
                + $"{draft.Image.Version}. Stop all nodes and restore the controllers' data directories. To accept the loss, move "
                + "cluster-image out of the broker's data directory instead.");
        }

        if (FeatureDecisions.ProblemOf(draft.Image, command.Features) is { } level)
        {
            return new Verdict(MetadataError.InvalidRequest,
                $"Broker {command.Id} runs a version of ActorBroker that is incompatible with this cluster: {level}");
        }

        if (existing is not null && existing.IncarnationId != command.IncarnationId && draft.Sessions.IsAlive(command.Id, draft.Now))
        {
            return new Verdict(
                MetadataError.DuplicateBrokerRegistration,
                $"Another live broker is registered with id {command.Id}. If it was restarted, this resolves itself when the session "
                + "of its previous process expires; otherwise give one of them a different node.id.");
        }

        return null;
    }

    public ControllerReply Decide(Draft draft, BrokerHeartbeat command)
    {
        if (Registrations.ProblemOf(draft.Image, command.Id, command.Epoch) is { } problem)
        {
            return new BrokerHeartbeatReply(problem, IsCaughtUp: false, IsFenced: true, ShouldShutdown: false);
        }

        var broker = draft.Image.Brokers[command.Id];
        var isCaughtUp = command.MetadataVersion >= broker.Epoch.Value;
        var shouldShutdown = false;

        // The fencing ended the session. A heartbeat from before it must not keep the broker's next incarnation out.
        var isOutdated = broker.Fenced && !draft.Steadiness.KnowsOfFencing(command.Id, command.MetadataVersion);
        if (!isOutdated)
        {
            draft.Sessions = draft.Sessions.Touch(command.Id, command.MetadataVersion, command.IsFull, draft.Now);
        }

        var hasDirectory = NoteOfflineDirectories(draft, broker, command.OfflineDirs);
        if (draft.Allows(MetadataLevel.CordonedDirectories) && !broker.CordonedLogDirs.SequenceEqual(command.CordonedDirs))
        {
            draft.Add(new BrokerChanged(broker.Id, broker.Epoch, CordonedLogDirs: command.CordonedDirs));
        }

        NoteFeatures(draft, broker.Id, command.Features);
        var summary = health.Decide(draft, command);

        if (command.WantShutdown)
        {
            shouldShutdown = TryShutDown(draft, broker);
        }
        else if (command.WantFence || !hasDirectory)
        {
            Fence(draft, command.Id);
        }
        else if (broker is { Fenced: true, InControlledShutdown: false } && isCaughtUp && !isOutdated)
        {
            draft.Add(new BrokerChanged(command.Id, command.Epoch, Fenced: false));
            draft.Steadiness = draft.Steadiness.NoteBack(command.Id, draft.Now);
            partitions.ElectMissingLeaders(draft, command.Id);
        }
        else if (command.IsFull)
        {
            partitions.MoveToWhereRoomIs(draft, command.Id);
        }

        return new BrokerHeartbeatReply(Verdict.Ok, isCaughtUp, draft.Image.Brokers[command.Id].Fenced, shouldShutdown)
        {
            Health = summary,
        };
    }

    /// <summary>A controller whose image went through a snapshot of version 0.1.0 does not know any more what the registration said.</summary>
    private static void NoteFeatures(Draft draft, NodeId id, ImmutableArray<FeatureRange> told)
    {
        var broker = draft.Image.Brokers[id];
        if (!told.IsEmpty && !broker.Features.SequenceEqual(told))
        {
            draft.Add(new BrokerRegistered(broker with { Features = told, CordonedLogDirs = Cordoned(draft, broker.CordonedLogDirs) }));
        }
    }

    /// <summary>False when the last log directory of the broker has failed.</summary>
    private static bool NoteOfflineDirectories(Draft draft, BrokerImage broker, ImmutableArray<Guid> offline)
    {
        var online = broker.LogDirs.RemoveRange(offline);
        if (online.Length < broker.LogDirs.Length && !online.IsEmpty)
        {
            draft.Add(new BrokerChanged(broker.Id, broker.Epoch, LogDirs: online));
        }

        return broker.LogDirs.IsEmpty || !online.IsEmpty;
    }

    /// <summary>Moves the broker's leaders away; true when none is left and the others know of it.</summary>
    private bool TryShutDown(Draft draft, BrokerImage broker)
    {
        var leads = draft.PartitionsOf(broker.Id, partition => partition.Leader == broker.Id).Count > 0;
        if (!broker.Fenced && !broker.InControlledShutdown && leads)
        {
            draft.Add(new BrokerChanged(broker.Id, broker.Epoch, InControlledShutdown: true));
            partitions.RemoveFromIsrs(draft, broker.Id, RecordLoss.None);
            draft.Sessions = draft.Sessions.NoteShutdown(broker.Id, draft.Image.Version);
            return false;
        }

        if (leads || !draft.Sessions.IsShutdownKnown(draft.Image, broker.Id))
        {
            return false;
        }

        Fence(draft, broker.Id);
        // This node may take the controller majority with it before the leaders can propose its removal.
        partitions.RemoveFromIsrs(draft, broker.Id, RecordLoss.None);
        draft.Sessions = draft.Sessions.End(broker.Id);
        return true;
    }

    private void Fence(Draft draft, NodeId id)
    {
        if (draft.Image.Brokers[id] is { Fenced: false } broker)
        {
            draft.Add(new BrokerChanged(id, broker.Epoch, Fenced: true));
            partitions.OnFenced(draft, id);
        }
    }

    public ControllerReply Decide(Draft draft, FenceBroker command)
    {
        if (Registrations.ProblemOf(draft.Image, command.Id, command.Epoch) is { } problem)
        {
            return new VerdictReply(problem);
        }

        NoteBreak(draft, draft.Image.Brokers[command.Id]);
        Fence(draft, command.Id);
        draft.Steadiness = draft.Steadiness.NoteFencing(command.Id, draft.Image.Version);
        draft.Sessions = draft.Sessions.End(command.Id);
        return new VerdictReply(Verdict.Ok);
    }

    /// <summary>Fences those who were silent for too long.</summary>
    public ControllerReply DecideExpired(Draft draft)
    {
        draft.Sessions = draft.Sessions.Watch(draft.Image, draft.Now);
        var expired = draft.Sessions.Expired(draft.Image, draft.Now);
        foreach (var id in expired)
        {
            NoteBreak(draft, draft.Image.Brokers[id]);
            Fence(draft, id);
            draft.Sessions = draft.Sessions.End(id);
        }

        foreach (var id in BrokerModeRules.Departed(draft))
        {
            Decide(draft, new UnregisterBroker(id));
        }

        partitions.ElectUncleanlyOnce(draft);
        return new ExpireSessionsReply([.. expired]);
    }

    public ControllerReply Decide(Draft draft, UnregisterBroker command)
    {
        if (draft.Image.Brokers.GetValueOrDefault(command.Id) is not { } broker)
        {
            return new VerdictReply(new Verdict(MetadataError.BrokerNotRegistered, $"Broker ID {command.Id} is not currently registered"));
        }

        draft.Add(new BrokerUnregistered(command.Id, broker.Epoch));
        BrokerModeRules.OnUnregistered(draft, broker);
        partitions.RemoveFromIsrs(draft, command.Id, RecordLoss.Everything);
        draft.Sessions = draft.Sessions.End(command.Id);
        draft.Steadiness = draft.Steadiness.Forget(command.Id);
        draft.Health = draft.Health.Forget(command.Id);
        draft.Balancer = draft.Balancer with { Reports = draft.Balancer.Reports.Remove(command.Id) };
        return new VerdictReply(Verdict.Ok);
    }

    /// <summary>A broker is lost that neither was fenced yet nor is about to stop.</summary>
    private static void NoteBreak(Draft draft, BrokerImage? broker)
    {
        if (broker is { IsActive: true })
        {
            draft.Steadiness = draft.Steadiness.NoteBreak(broker.Id, draft.Now);
        }
    }
}
