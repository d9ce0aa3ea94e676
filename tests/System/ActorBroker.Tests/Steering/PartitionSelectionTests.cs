using ActorBroker.Model;

namespace ActorBroker.Tests.Steering;

public sealed class PartitionSelectionTests
{
    [Fact]
    public void Any_sequence_of_changes_selects_what_a_plain_set_would_and_survives_its_text()
    {
        var random = new Random(1);
        TopicPartition[] all =
            [.. from topic in (string[])["a", "-b", "c"] from index in Enumerable.Range(0, 4) select new TopicPartition(topic, index)];
        string[] terms = ["*", "a", "-b", "a:0", "a:1,2", "-b:0,2"];
        var selection = PartitionSelection.None;
        HashSet<TopicPartition> expected = [];
        for (var step = 0; step < 2_000; step++)
        {
            var term = terms[random.Next(terms.Length)];
            var named = all.Where(one => term == "*" || term == one.Topic
                || (term.StartsWith($"{one.Topic}:", StringComparison.Ordinal) && term.Contains($"{one.Partition}")));
            var adds = random.Next(2) == 0;
            selection = adds ? selection.Union(PartitionSelection.Parse(term)) : selection.Except(PartitionSelection.Parse(term));
            expected = [.. adds ? expected.Union(named) : expected.Except(named)];

            Assert.Equal(all.Where(expected.Contains), all.Where(PartitionSelection.Parse($"{selection}").Contains));
            Assert.Equal(expected.Count == 0, selection.IsEmpty);
        }
    }
}
