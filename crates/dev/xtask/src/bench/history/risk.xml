<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="risks" name="risks" namespace="bench">
  <decision id="risk" name="risk">
    <decisionTable id="table">
      <input id="amount"><inputExpression typeRef="number"><text>amount</text></inputExpression></input>
      <output id="level" name="level" typeRef="string"/>
      <rule id="low"><inputEntry><text>&lt; 500</text></inputEntry><outputEntry><text>"low"</text></outputEntry></rule>
      <rule id="high"><inputEntry><text>&gt;= 500</text></inputEntry><outputEntry><text>"high"</text></outputEntry></rule>
    </decisionTable>
  </decision>
</definitions>
