namespace ActorBroker.Streams;

/// <summary>
/// The highest timestamp that has reached an operator. It is committed with the offsets, so that a restart does not
/// reopen closed windows.
/// </summary>
/// <param name="lagMs">The distance from that timestamp to the close time, which is the number that is committed.</param>
internal sealed class OperatorClock(ProcessorHost host, string name, long lagMs)
{
    public long CloseTimeMs { get; private set; } = host.Clocks.Load(name, lagMs) ?? -1 - lagMs;

    public long NowMs => CloseTimeMs + lagMs;

    public void Advance(long timeMs) => CloseTimeMs = Math.Max(CloseTimeMs, timeMs - lagMs);

    public void Save() => host.Clocks.Save(name, CloseTimeMs);
}
