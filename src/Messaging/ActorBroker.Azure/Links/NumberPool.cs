namespace ActorBroker.Azure.Links;

/// <summary>Hands out the server's channel numbers or link handles. A client may reuse its own before the server has responded.</summary>
internal sealed class NumberPool
{
    private readonly Stack<uint> free = [];
    private uint next;

    public int InUse => (int)next - free.Count;

    public uint Take() => free.TryPop(out var number) ? number : next++;

    public void Return(uint number) => free.Push(number);
}
