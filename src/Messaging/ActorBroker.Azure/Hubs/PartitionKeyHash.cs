using System.Buffers.Binary;
using System.Numerics;

namespace ActorBroker.Azure.Hubs;

/// <summary>Event Hubs' partitioner: Bob Jenkins's lookup3 with zero seeds. The SDKs' buffered producers compute it themselves.</summary>
internal static class PartitionKeyHash
{
    private const int BlockBytes = 12;

    public static int PartitionOf(ReadOnlySpan<byte> key, int partitionCount) => Math.Abs(Hash(key) % partitionCount);

    private static short Hash(ReadOnlySpan<byte> key)
    {
        Span<uint> state = stackalloc uint[3];
        state.Fill(0xdeadbeef + (uint)key.Length);
        Span<byte> block = stackalloc byte[BlockBytes];
        while (!key.IsEmpty)
        {
            var length = Math.Min(BlockBytes, key.Length);
            block.Clear();
            key[..length].CopyTo(block);
            key = key[length..];
            for (var index = 0; index < state.Length; index++)
            {
                state[index] += BinaryPrimitives.ReadUInt32LittleEndian(block[(4 * index)..]);
            }

            if (key.IsEmpty)
            {
                Finish(state);
            }
            else
            {
                Mix(state);
            }
        }

        return (short)(state[1] ^ state[2]);
    }

    private static void Mix(Span<uint> state)
    {
        ReadOnlySpan<int> rotations = [4, 6, 8, 16, 19, 4];
        for (var round = 0; round < rotations.Length; round++)
        {
            var (target, next, previous) = (round % 3, (round + 1) % 3, (round + 2) % 3);
            state[target] = (state[target] - state[previous]) ^ BitOperations.RotateLeft(state[previous], rotations[round]);
            state[previous] += state[next];
        }
    }

    private static void Finish(Span<uint> state)
    {
        ReadOnlySpan<int> rotations = [14, 11, 25, 16, 4, 14, 24];
        for (var round = 0; round < rotations.Length; round++)
        {
            var (target, previous) = ((round + 2) % 3, (round + 1) % 3);
            state[target] = (state[target] ^ state[previous]) - BitOperations.RotateLeft(state[previous], rotations[round]);
        }
    }
}
