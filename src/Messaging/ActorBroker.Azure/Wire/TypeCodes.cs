namespace ActorBroker.Azure.Wire;

/// <summary>The format codes of AMQP 1.0, part 1.6. The high four bits give the width of a value or of its size.</summary>
internal static class TypeCodes
{
    public const byte Described = 0x00;
    public const byte Null = 0x40, True = 0x41, False = 0x42, UInt0 = 0x43, ULong0 = 0x44, List0 = 0x45;
    public const byte UByte = 0x50, SByte = 0x51, SmallUInt = 0x52, SmallULong = 0x53, SmallInt = 0x54, SmallLong = 0x55, Boolean = 0x56;
    public const byte UShort = 0x60, Short = 0x61;
    public const byte UInt = 0x70, Int = 0x71, Float = 0x72, Char = 0x73, Decimal32 = 0x74;
    public const byte ULong = 0x80, Long = 0x81, Double = 0x82, Timestamp = 0x83, Decimal64 = 0x84;
    public const byte Decimal128 = 0x94, Uuid = 0x98;
    public const byte Binary8 = 0xA0, String8 = 0xA1, Symbol8 = 0xA3, Binary32 = 0xB0, String32 = 0xB1, Symbol32 = 0xB3;
    public const byte List8 = 0xC0, Map8 = 0xC1, List32 = 0xD0, Map32 = 0xD1, Array8 = 0xE0, Array32 = 0xF0;

    public static bool IsDefined(byte code) => code
        is (>= Null and <= List0) or (>= UByte and <= Boolean) or UShort or Short or (>= UInt and <= Decimal32)
        or (>= ULong and <= Decimal64) or Decimal128 or Uuid or Binary8 or String8 or Symbol8 or Binary32 or String32 or Symbol32
        or List8 or Map8 or List32 or Map32 or Array8 or Array32;
}
