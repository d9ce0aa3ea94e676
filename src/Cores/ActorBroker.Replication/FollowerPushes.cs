using ActorBroker.Model;

namespace ActorBroker.Replication;

/// <summary>What a leader pushes to followers whose log is a prefix of its own: what was just appended, what they lack from the log, and the offsets; as much as their windows allow.</summary>
internal sealed class FollowerPushes(Leadership led, InSyncReplicas inSync, LeaderSettings settings)
{
    /// <summary>Its log is a prefix of the leader's: pushes go on from its end.</summary>
    public void Begin(FollowerProgress follower, in FollowerState state, MonotonicTime now)
    {
        follower.Phase = StreamPhase.Streaming;
        follower.LastProgressAt = now;
        follower.LogEnd = Offset.Unknown;
        follower.ConfirmLogStart(state.LogStartOffset);
        follower.Rewind(state.LogEndOffset);
        follower.Acknowledge(state.LogEndOffset, Offset.Min(state.FlushedOffset, state.LogEndOffset), led.LogEnd, now);
    }

    /// <summary>Sends what was just appended to all that have everything before it and room for it; the others get it from the log.</summary>
    public void PushTail(in Appended appended, MonotonicTime now, List<LeaderEffect> effects)
    {
        foreach (var follower in led.Followers.Values)
        {
            if (follower.Phase != StreamPhase.Streaming)
            {
                continue;
            }

            if (follower.Next == appended.From && !follower.IsReading && Fits(follower, appended.Bytes))
            {
                var push = Make(follower, appended.End, appended.Bytes, wantsAck: false) with { LastEpoch = led.State.LeaderEpoch };
                follower.Sent(appended.End, appended.Bytes, now);
                effects.Add(new LeaderEffect { Kind = LeaderEffectKind.PushTail, Node = follower.Node, Push = push });
            }
            else
            {
                Pump(follower, effects);
            }
        }
    }

    /// <summary>Sends what the follower lacks from the log, as far as its window goes; one read at a time.</summary>
    public void Pump(FollowerProgress follower, List<LeaderEffect> effects)
    {
        if (follower.Phase != StreamPhase.Streaming || follower.IsReading || follower.IsCongested || follower.Next >= led.LogEnd)
        {
            return;
        }

        var room = settings.WindowBytes - follower.InFlightBytes;
        if (room <= 0)
        {
            return;
        }

        follower.IsReading = true;
        var push = Make(follower, follower.Next, (int)Math.Min(room, settings.ReadBytes), wantsAck: false);
        effects.Add(new LeaderEffect
        {
            Kind = LeaderEffectKind.ReadAndPush, Node = follower.Node, Push = push, IsCatchUp = !inSync.IsInMaximalIsr(follower.Node),
        });
    }

    /// <summary>Tells the high watermark and the log start to followers to which nothing is under way; the others hear of it with their next push or after their next acknowledgement.</summary>
    public void TellOffsets(List<LeaderEffect> effects)
    {
        foreach (var follower in led.Followers.Values)
        {
            TellOffsets(follower, effects);
        }
    }

    public void TellOffsets(FollowerProgress follower, List<LeaderEffect> effects)
    {
        if (follower.Phase == StreamPhase.Streaming && !follower.HasInFlight && !follower.IsReading && follower.Next == led.LogEnd
            && (follower.SentHighWatermark < led.HighWatermark || follower.SentLogStart < led.LogStart))
        {
            SendOffsets(follower, wantsAck: false, effects);
        }
    }

    /// <summary>Asks for an acknowledgement that is missing, or tells the offsets.</summary>
    /// <returns>False when none has come for so long that the stream must begin again.</returns>
    public bool TryGoOn(FollowerProgress follower, MonotonicTime now, List<LeaderEffect> effects)
    {
        if (follower.HasInFlight && now - follower.LastProgressAt >= settings.StallMs)
        {
            return false;
        }

        // A message was lost, or the follower runs an earlier release, which reports its log start only in a new session.
        if (follower.LogStart < follower.SentLogStart && now - (follower.LogStartAwaitedSince ??= now) >= settings.NudgeMs)
        {
            return false;
        }

        if (LacksAcknowledgement(follower) && now - MonotonicTime.Max(follower.LastProgressAt, follower.LastNudgeAt) >= settings.NudgeMs)
        {
            follower.LastNudgeAt = now;
            SendOffsets(follower, wantsAck: true, effects);
        }
        else
        {
            TellOffsets(follower, effects);
        }

        return true;
    }

    /// <summary>Whether the follower has everything, has said so, and knows the offsets.</summary>
    public bool HasAll(FollowerProgress follower) =>
        follower.Phase == StreamPhase.Streaming && follower.LogEnd == led.LogEnd && follower.LogStart >= led.LogStart
        && follower.SentHighWatermark == led.HighWatermark && follower.SentLogStart == led.LogStart && !LacksAcknowledgement(follower);

    private bool LacksAcknowledgement(FollowerProgress follower) =>
        follower.HasInFlight || (led.Rule.AfterFlush && follower.Flushed < follower.LogEnd);

    private bool Fits(FollowerProgress follower, int bytes) =>
        !follower.IsCongested && (follower.InFlightBytes == 0 || follower.InFlightBytes + bytes <= settings.WindowBytes);

    private void SendOffsets(FollowerProgress follower, bool wantsAck, List<LeaderEffect> effects)
    {
        var push = Make(follower, follower.Next, 0, wantsAck);
        effects.Add(new LeaderEffect { Kind = LeaderEffectKind.SendHighWatermark, Node = follower.Node, Push = push });
    }

    private Push Make(FollowerProgress follower, Offset end, int bytes, bool wantsAck)
    {
        // A follower that reaches the high watermark concludes that it has every committed record. A new leader's can be too low for that.
        var isMisleading = led.HighWatermark < led.EpochStart && follower.LogEnd < led.EpochStart;
        follower.SentHighWatermark = isMisleading ? Offset.Unknown : led.HighWatermark;
        follower.SentLogStart = isMisleading ? Offset.Unknown : led.LogStart;
        // What lay below the log start is forgotten, and what the follower has there does not matter.
        var previous = follower.Next <= led.LogStart ? LeaderEpoch.Unknown
            : follower.Next > led.EpochStart ? led.State.LeaderEpoch : led.Epochs.At(follower.Next - 1);
        return new Push(
            led.KeyOf(follower), follower.Next, end, previous, previous, follower.SentHighWatermark, follower.SentLogStart, bytes,
            wantsAck);
    }
}
