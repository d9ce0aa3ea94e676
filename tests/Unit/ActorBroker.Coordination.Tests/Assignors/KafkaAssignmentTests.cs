using System.Text;
using ActorBroker.Coordination.Assignors;
using ActorBroker.Model;

namespace ActorBroker.Coordination.Tests.Assignors;

/// <summary>Groups whose members come and go and subscribe anew, with what Apache Kafka's assignors answer.</summary>
public sealed class KafkaAssignmentTests
{
    [Theory]
    [InlineData("uniform")]
    [InlineData("range")]
    public void Members_get_the_partitions_that_Kafka_gives_them(string assignor)
    {
        foreach (var fields in Cases(assignor))
        {
            var answer = Assignor(assignor).Assign(Input(fields));

            Assert.Equal(fields[3], Text(answer));
        }
    }

    /// <summary>Which of the partitions a member shares is left to the order of a hash table in Kafka, and sometimes with it whether the last one finds all of its members.</summary>
    [Fact]
    public void Members_of_share_groups_get_as_many_partitions_as_Kafka_gives_them()
    {
        foreach (var fields in Cases("simple"))
        {
            var answer = Assignor("simple").Assign(Input(fields));

            var expected = fields[3].Split(' ').Select(static member => member.Split('=')).ToDictionary(static member => member[0], static member => Partitions(member[1]).Count);
            var counts = answer.ToDictionary(static member => member.Key, static member => member.Value.Count);
            Assert.InRange(counts.Values.Sum() - expected.Values.Sum(), 0, 1);
            Assert.True(counts.Values.Sum() > expected.Values.Sum() || counts.All(member => expected[member.Key] == member.Value), string.Join(" | ", fields));
        }
    }

    private static IEnumerable<string[]> Cases(string assignor) => KafkaAnswers.Read("kafka-assignments.txt").Where(fields => fields[0] == assignor);

    private static IGroupAssignor Assignor(string name) => new IGroupAssignor[] { new UniformAssignor(), new RangeAssignor(), new SimpleAssignor() }.Single(assignor => assignor.Name == name);

    private static AssignorInput Input(string[] fields)
    {
        var counts = fields[1].Split(' ').Select(static topic => topic.Split(':')).ToDictionary(static topic => Topic(topic[0]), static topic => int.Parse(topic[1]));
        return new AssignorInput(fields[2].Split(' ').Select(Member).ToDictionary(), counts);
    }

    /// <summary>Reads <c>member/instance{topics}=partitions</c>; only static members have an instance.</summary>
    private static KeyValuePair<string, AssignorMember> Member(string text)
    {
        var parts = text.Split(['{', '}']);
        var names = parts[0].Split('/');
        var topics = parts[1].Split(',').Select(Topic).ToHashSet();
        return KeyValuePair.Create(names[0], new AssignorMember(names.ElementAtOrDefault(1), null, topics, Partitions(parts[2][1..])));
    }

    /// <summary>Reads <c>1:0,2+3:1</c>: partitions 0 and 2 of topic 1, and partition 1 of topic 3.</summary>
    private static PartitionSet Partitions(string text) =>
        PartitionSet.Of(text.Split('+', StringSplitOptions.RemoveEmptyEntries)
            .Select(static topic => topic.Split(':'))
            .Select(static topic => KeyValuePair.Create(Topic(topic[0]), topic[1].Split(',').Select(int.Parse))));

    private static TopicId Topic(string number) => new(new Guid(0, 0, 0, 0, 0, 0, 0, 0, 0, 1, byte.Parse(number)));

    private static string Text(IReadOnlyDictionary<string, PartitionSet> answer)
    {
        var text = new StringBuilder();
        foreach (var (member, partitions) in answer.OrderBy(static member => member.Key, StringComparer.Ordinal))
        {
            var topics = partitions.Topics.OrderBy(static topic => topic.Value).Select(topic => $"{topic.Value.ToByteArray()[15]}:{string.Join(',', partitions[topic])}");
            text.Append(text.Length == 0 ? "" : " ").Append(member).Append('=').AppendJoin('+', topics);
        }

        return text.ToString();
    }
}
