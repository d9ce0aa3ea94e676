namespace ActorBroker.Client;

/// <summary>
/// Notices when records are produced one after the other, each awaited before the next: then the thread that produces may wait a moment for the answer itself. Since nobody can be seen who would have gone on
/// meanwhile, every now and then it does not wait. Any thread; what gets lost between several only delays the finding.
/// </summary>
internal sealed class CallPattern
{
    /// <summary>So many in a row make a pattern.</summary>
    private const int Enough = 32;

    private const int LookEvery = 128;

    private int inTurn;

    /// <summary>A record is to be sent.</summary>
    /// <param name="isAlone">Whether all before it are delivered.</param>
    /// <returns>Whether the thread may wait for it.</returns>
    public bool Next(bool isAlone)
    {
        inTurn = isAlone ? inTurn + 1 : 0;
        return inTurn >= Enough && inTurn % LookEvery != 0;
    }
}
