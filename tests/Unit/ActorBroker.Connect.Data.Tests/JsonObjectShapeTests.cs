using System.Text;

namespace ActorBroker.Connect.Data.Tests;

public sealed class JsonObjectShapeTests
{
    private static readonly string[] Names = ["id", "zone", "Aa", "BB", "", "é", @"a\\n", @"a\n", @"\u0069d", "total"];

    [Fact]
    public void WhatAReaderHasSeenDoesNotChangeWhatItReads()
    {
        var (random, used, writer) = (new Random(7), new ConnectJsonReader(), new ConnectJsonWriter());
        for (var i = 0; i < 5000; i++)
        {
            var json = Encoding.UTF8.GetBytes(NextObject(random, depth: 0));
            Assert.Equal(Text(new ConnectJsonReader().Payload(json)), Text(used.Payload(json)));
        }

        string Text(object? value) => Encoding.UTF8.GetString(writer.Payload(new(null, value)));
    }

    /// <summary>Returns a prefix of the names, in which some are replaced, so that shapes repeat, diverge and have duplicates.</summary>
    private static string NextObject(Random random, int depth)
    {
        var members = Names.Take(random.Next(3) == 0 ? random.Next(Names.Length + 1) : 4)
            .Select(name => random.Next(12) == 0 ? Names[random.Next(Names.Length)] : name)
            .Select(name => $"\"{name}\":{(depth < 2 && random.Next(6) == 0 ? NextObject(random, depth + 1) : $"{random.Next(1000)}")}");
        return $"{{{string.Join(',', members)}}}";
    }
}
