namespace ClientSimulation;

/// <summary>A thread-safe random source. Each name has a separate sequence, independent of the order in which tasks run.</summary>
internal sealed class Dice(int seed, string name) : Random(Mix($"{seed}/{name}"))
{
    private readonly Lock gate = new();

    public bool Chance(double probability) => NextDouble() < probability;

    public T Pick<T>(params IReadOnlyList<T> choices) => choices[Next(choices.Count)];

    public override int Next(int maxValue) => Next(0, maxValue);

    public override int Next(int minValue, int maxValue) => minValue + (int)(NextDouble() * ((long)maxValue - minValue));

    public override double NextDouble()
    {
        lock (gate)
        {
            return base.NextDouble();
        }
    }

    private static int Mix(string text) =>
        BitConverter.ToInt32(System.Security.Cryptography.SHA256.HashData(System.Text.Encoding.UTF8.GetBytes(text)));
}
