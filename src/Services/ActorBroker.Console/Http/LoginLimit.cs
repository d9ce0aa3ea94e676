
namespace ActorBroker.WebConsole.Http;

/// <summary>Slows down who tries passwords: so many tries a minute for an address, and for all together. A login that succeeds gives its try back.</summary>
internal sealed class LoginLimit(TimeProvider time)
{
    private const int OfAddress = 10;
    private const int OfAll = 200;

    private static readonly TimeSpan Window = TimeSpan.FromMinutes(1);

    private readonly Lock gate = new();
    private readonly Dictionary<string, int> tries = [];
    private long began = time.GetTimestamp();
    private int all;

    /// <exception cref="ProblemException">There were too many.</exception>
    public void Enter(string address)
    {
        lock (gate)
        {
            if (time.GetElapsedTime(began) >= Window)
            {
                (began, all) = (time.GetTimestamp(), 0);
                tries.Clear();
            }

            var before = tries.GetValueOrDefault(address);
            if (before >= OfAddress || all >= OfAll)
            {
                throw new ProblemException(429, "TOO_MANY_LOGINS", "too many logins failed; try again in a minute");
            }

            tries[address] = before + 1;
            all++;
        }
    }

    public void Succeeded(string address)
    {
        lock (gate)
        {
            if (tries.TryGetValue(address, out var before) && before > 0)
            {
                tries[address] = before - 1;
                all--;
            }
        }
    }
}
