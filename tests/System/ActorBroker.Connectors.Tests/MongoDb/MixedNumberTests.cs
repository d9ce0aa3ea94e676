using ActorBroker.Connectors.Debezium;
using ActorBroker.Connectors.MongoDb.Transforms;
using MongoDB.Bson;

namespace ActorBroker.Connectors.Tests.MongoDb;

public sealed class MixedNumberTests
{
    [Theory]
    [InlineData("3, 0.25", 3.0, 0.25)]
    [InlineData("3, NumberLong(4)", 3L, 4L)]
    [InlineData("3, NumberDecimal('1.10')", "3", "1.10")]
    [InlineData("NumberLong('9007199254740993'), 0.1", "9007199254740993", "0.1")]
    public void The_numbers_of_an_array_are_widened_exactly(string items, object first, object second)
    {
        var converted = new DocumentStructs(false, NameAdjustment.None).Convert(BsonDocument.Parse($"{{a: [{items}]}}"), "d");

        Assert.Equal([first, second], (object?[])converted["a"]!);
    }
}
