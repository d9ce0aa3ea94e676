using ActorBroker.Model;
using ActorBroker.Platform;

namespace ActorBroker.Network;

/// <summary>
/// How many connections of other nodes may be in a handshake: strangers hold memory, or a thread, until they have proved who they are. The limit
/// of each address keeps one of them from taking the seats of all. Any thread.
/// </summary>
public sealed class HandshakeSeats(int limit, int limitOfAddress)
{
    private readonly Dictionary<string, int> taken = [];
    private int all;

    /// <summary>False when there is none left; otherwise <see cref="Leave"/> has to follow.</summary>
    public bool TryTake(string address)
    {
        lock (taken)
        {
            var ofAddress = taken.GetValueOrDefault(address);
            var affordable = DescriptorBudget.Current.MaxHandshakes;
            if (all >= Math.Min(limit, affordable) || ofAddress >= Math.Min(limitOfAddress, affordable / 2))
            {
                return false;
            }

            taken[address] = ofAddress + 1;
            all++;
            return true;
        }
    }

    public void Leave(string address)
    {
        lock (taken)
        {
            all--;
            if (--taken[address] == 0)
            {
                taken.Remove(address);
            }
        }
    }
}
